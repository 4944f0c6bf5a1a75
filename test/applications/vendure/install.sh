npm install --no-audit

version: 1
name: polling
app:
  command: [.venv/bin/python, -m, uvicorn, 'service:app', --port, '${port}', --log-level, warning]
  mode: service
  env: { DATABASE_URL: '${db.url}', POLL: 'yes' }
  trigger: POST /redeem
dependencies: { db: { type: postgres } }
prepare: [setup.sql]
invariants:
  - serial: { name: same-as-serial, bodies: true }
  - no-errors: { name: no-new-errors }

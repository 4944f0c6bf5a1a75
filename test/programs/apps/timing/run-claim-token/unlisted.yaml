version: 1
name: run-claim-token
app:
  command: [/usr/bin/python3, -B, worker.py, fixed]
  mode: service
  env:
    DATABASE_URL: postgresql://${db.user}@${db.host}:${db.port}/${db.database}
    PGHOST: ${db.host}
    PGPORT: ${db.port}
    PGUSER: ${db.user}
    PGDATABASE: ${db.database}
    PORT: ${port}

dependencies:
  db: { type: postgres }

prepare:
  - sql: { on: db, file: setup.sql }

invariants:
  - serial: { name: same-as-serial, bodies: true }
  - no-errors: { name: no-new-errors }

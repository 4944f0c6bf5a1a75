version: 1
name: deposit-job
app:
  command: [node, fixed.js]
  env:
    REDIS_URL: ${lock.url}
    DATABASE_URL: ${db.url}
lock: { system: redis }
faults: [crash]
dependencies:
  db: { type: postgres }
setup:
  - sql: { on: db, file: setup.sql }
invariants:
  - sql:
      name: deposit-credited
      on: db
      query: SELECT balance FROM account
      value: 130

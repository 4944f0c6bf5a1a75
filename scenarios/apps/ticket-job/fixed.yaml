version: 1
name: ticket-job
app:
  command: [node, fixed.js]
  env:
    ETCD_HOSTS: ${lock.hosts}
    DATABASE_URL: ${db.url}
lock: { system: etcd }
faults: [cut]
dependencies:
  db: { type: postgres }
setup:
  - sql: { on: db, file: setup.sql }
invariants:
  - sql:
      name: not-oversold
      on: db
      query: SELECT tickets FROM concert WHERE tickets < 0
      rows: 0

version: 1
name: interest-job
app:
  command: [node, fixed.js]
  env:
    ETCD_HOSTS: ${lock.hosts}
    DATABASE_URL: ${db.url}
lock: { system: etcd }
dependencies:
  db: { type: postgres }
setup:
  - sql: { on: db, file: setup.sql }
invariants:
  - sql:
      name: balance-matches-ledger
      on: db
      query: SELECT balance, sum FROM account, (SELECT sum(amount) FROM ledger) l WHERE balance <> sum
      rows: 0
  # A stale holder credits nothing, and exits 0. A serial run would credit twice.
  - serial: { name: no-serial, ignore: ['*'] }

version: 1
name: payout-job
app:
  command: [node, faulty.js]
  env:
    REDIS_URL: ${lock.url}
    DATABASE_URL: ${db.url}
lock: { system: redis }
faults: [lose-primary]
dependencies:
  db: { type: postgres }
setup:
  - sql: { on: db, file: setup.sql }
invariants:
  - sql:
      name: balance-matches-ledger
      on: db
      query: SELECT balance, sum FROM wallet, (SELECT sum(amount) FROM ledger) l WHERE balance <> sum
      rows: 0

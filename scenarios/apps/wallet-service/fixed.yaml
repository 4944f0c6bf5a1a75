version: 1
name: wallet-service
app:
  command: [node, fixed.js]
  mode: service
  env:
    REDIS_URL: ${lock.url}
    DATABASE_URL: ${db.url}
    PORT: ${port}
  trigger: { http: 'http://127.0.0.1:${port}/wallets/1/debit', method: POST }
lock: { system: redis }
faults: [overlap]
dependencies:
  db: { type: postgres }
setup:
  - sql: { on: db, file: setup.sql }
invariants:
  - sql:
      name: balance-matches-ledger
      on: db
      query: >-
        SELECT balance, 100 - spent AS expected
        FROM wallet, (SELECT coalesce(sum(amount), 0) AS spent FROM ledger) AS total
        WHERE balance <> 100 - spent
      rows: 0

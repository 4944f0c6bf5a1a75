version: 1
name: refund-job
app:
  command: [../python, faulty.py]
  env:
    REDIS_URL: ${lock.url}
    DATABASE_URL: ${db.url}
    BANK_URL: ${bank.url}
lock: { system: redis, name: 'lock:refunds' }
dependencies:
  db: { type: postgres }
  bank: { type: http }
setup:
  - sql: { on: db, file: setup.sql }
invariants:
  - sql: { name: all-paid, on: db, query: SELECT id FROM refunds WHERE NOT paid, rows: 0 }
  - at-most-once:
      name: paid-once
      on: bank
      request: POST /payouts
      idempotencyHeader: Idempotency-Key

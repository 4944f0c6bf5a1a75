version: 1
name: charge-job
app:
  command: [node, faulty.js]
  env:
    REDIS_URL: ${lock.url}
    PAYMENTS_URL: ${payments.url}
lock: { system: redis }
faults: [lose-reply]
dependencies:
  payments: { type: http }
invariants:
  - at-most-once:
      name: charged-once
      on: payments
      request: POST /charges
      idempotencyHeader: Idempotency-Key

version: 1
name: reminder-job
app:
  command: [node, faulty.js]
  env:
    REDIS_URL: ${lock.url}
    MAIL_URL: ${mail.url}
lock: { system: redis, releaseWithin: 1m }
faults: [error]
dependencies:
  mail: { type: http }
invariants:
  - at-most-once:
      { name: one-mail, on: mail, request: POST /send, idempotencyHeader: Idempotency-Key }

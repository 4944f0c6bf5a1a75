version: 1
name: order-service
app:
  command: [node, faulty.js]
  mode: service
  env:
    REDIS_URL: ${lock.url}
    DATABASE_URL: ${db.url}
    MAIL_URL: ${mail.url}
    PORT: ${port}
  trigger: { http: 'http://127.0.0.1:${port}/orders/42/close', method: POST }
lock: { system: redis }
dependencies:
  db: { type: postgres }
  mail: { type: http }
setup:
  - sql: { on: db, file: setup.sql }
invariants:
  - sql:
      name: stock-released-once
      on: db
      query: SELECT sku, available, 11 AS expected FROM stock WHERE available <> 11
      rows: 0
  - at-most-once: { name: one-mail, on: mail, request: POST /send }

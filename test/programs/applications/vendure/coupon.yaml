version: 1
name: vendure-coupon
x-checkout: &checkout
  query: >-
    mutation {
      applyCouponCode(couponCode: "ONCE") { __typename }
      transitionOrderToState(state: "ArrangingPayment") { __typename }
      addPaymentToOrder(input: { method: "card", metadata: {} }) { __typename } }
app:
  command: [node, server.js]
  mode: service
  env_file: [.env.example]
  env:
    DB_HOST: ${db.host}
    DB_PORT: ${db.port}
    DB_NAME: ${db.database}
    DB_USERNAME: ${db.user}
    DB_PASSWORD: not-checked
    PORT: ${port}
    # The cache remembers the active order, so a process with it cannot be reused.
    SESSION_CACHE: 'off'
    VENDURE_DISABLE_TELEMETRY: 'true'
  trigger: { http: 'http://127.0.0.1:${port}/shop-api', method: POST, headers: { Authorization: Bearer anna }, body: *checkout }
  b:
    trigger: { http: 'http://127.0.0.1:${port}/shop-api', method: POST, headers: { Authorization: Bearer bert }, body: *checkout }
  timeout: 180s
dependencies:
  db: { type: postgres }
prepareInputs: [config.js, package.json]
prepare:
  - command: node seed.js
invariants:
  - sql:
      name: coupon-once
      on: db
      query: SELECT string_agg(id::text, ' ') AS orders FROM "order" WHERE NOT active AND "couponCodes" = 'ONCE' HAVING count(*) > 1
      rows: 0
  - serial: { name: no-serial, ignore: ['*'] }

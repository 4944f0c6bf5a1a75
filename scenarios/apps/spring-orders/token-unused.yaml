version: 1
name: spring-orders
app:
  command: [java, '@jvm.options', -jar, target/app/orders.jar]
  mode: service
  env:
    SPRING_PROFILES_ACTIVE: token-unused
    REDIS_URL: ${lock.url}
    REDIS_TIMEOUT_MS: 30000 # the test holds requests while the other JVM starts
    JDBC_URL: ${db.jdbcUrl}
  timeout: 1m
lock: { system: redis }
dependencies:
  db: { type: postgres }
setup:
  - sql: { on: db, file: setup.sql }
invariants:
  - sql: { name: stock-returned-once, on: db, file: stock.sql, rows: 0 }
  - serial: { name: no-serial, ignore: ['*'] }

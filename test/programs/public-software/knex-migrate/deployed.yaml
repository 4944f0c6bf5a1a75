version: 1
name: knex-migrate
app:
  command: [node_modules/.bin/knex, 'migrate:latest']
  env:
    DATABASE_URL: ${lock.url}
lock: { system: postgres }
setup:
  - sql: { on: lock, file: deployed.sql }
  - sql: { on: lock, query: 'CREATE TABLE price (amount int); INSERT INTO price VALUES (5)' }
invariants:
  - sql: { name: migrated-once, on: lock, query: SELECT amount FROM price, value: 500 }
  - serial: { name: no-serial, ignore: ['*'] }

version: 1
name: invoice-worker
app:
  command: [../python, fixed.py]
  mode: service
  env:
    ZOOKEEPER_HOSTS: ${lock.hosts}
    DATABASE_URL: ${db.url}
lock: { system: zookeeper }
dependencies:
  db: { type: postgres }
setup:
  - sql: { on: db, file: setup.sql }
invariants:
  - sql:
      name: unique-numbers
      on: db
      query: SELECT number, count(*) FROM invoices GROUP BY number HAVING count(*) > 1
      rows: 0
  # A stale holder issues no invoice in its round. A serial run would issue two.
  - serial: { name: no-serial, ignore: ['*'] }

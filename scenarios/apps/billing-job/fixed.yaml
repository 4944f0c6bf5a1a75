version: 1
name: billing-job
app:
  command: [node, fixed.js]
  env:
    DATABASE_URL: ${lock.url}
lock:
  system: mysql
  convention:
    table: job_lease
    columns: { name: name, owner: owner, expiry: lease_until }
    time-zone: database
setup:
  - sql: { on: lock, file: setup.sql }
invariants:
  - sql: { name: billed-once, on: lock, query: SELECT count(*) FROM invoice, value: 1 }

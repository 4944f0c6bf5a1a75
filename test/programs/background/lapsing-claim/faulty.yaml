version: 1
name: lapsing-claim
app:
  command: [node, app.js]
  mode: service
  timeout: 15s
  env: { REDIS_URL: '${lock.url}', DATABASE_URL: '${db.url}' }
lock: { system: redis }
dependencies: { db: { type: postgres } }
prepare: [{ sql: { on: db, file: schema.sql } }]
invariants:
  - sql: { name: paid-once, on: db, query: 'SELECT count(*) FROM transfer', value: 1 }

version: 1
name: payouts
app:
  command: [node, src/worker.js]
  mode: service
  env:
    DATABASE_URL: postgresql://${lock.user}@${lock.host}:${lock.port}/${lock.database}
    PGHOST: ${lock.host}
    PGPORT: ${lock.port}
    PGUSER: ${lock.user}
    PGDATABASE: ${lock.database}
    PGSSLMODE: disable
    PORT: ${port}
    VARIANT: fixed
lock:
  system: postgres
prepare:
  - command: node scripts/migrate.js
  - sql: { on: lock, file: db/seed.sql }
  - command: node scripts/enqueue.js 1
invariants:
  - serial: { name: same-as-serial, bodies: true, under: [all] }
  - no-errors: { name: no-new-errors }
  - sql:
      {
        name: credited-once,
        on: lock,
        query: 'SELECT statement_id FROM ledger GROUP BY 1 HAVING count(*) > 1',
        rows: 0,
      }

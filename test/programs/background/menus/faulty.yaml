version: 1
name: menus
app:
  command: [.venv/bin/dramatiq, menus.tasks, --processes, '1', --threads, '1']
  mode: service
  env:
    DATABASE_URL: postgresql://${db.user}@${db.host}:${db.port}/${db.database}
    PGHOST: ${db.host}
    PGPORT: ${db.port}
    PGUSER: ${db.user}
    PGDATABASE: ${db.database}
    PGSSLMODE: disable
    REDIS_URL: ${lock.url}
    PORT: ${port}
lock:
  system: redis
dependencies:
  db: { type: postgres }
prepare:
  - sql: { on: db, file: db/schema.sql }
  - sql: { on: db, file: db/seed.sql }
  - command: .venv/bin/python -m menus.enqueue 1
invariants:
  - serial: { name: same-as-serial, bodies: true, under: [all] }
  - no-errors: { name: no-new-errors }
  - sql:
      {
        name: announced-once,
        on: db,
        query: 'SELECT employee_id FROM outbox GROUP BY menu_id, employee_id HAVING count(*) > 1',
        rows: 0,
      }

/** Application files for carts.js. */
import { fixture } from '../../helpers/app-harness.ts';

/** @param forbidden a query that must return no row. Without one, the invariant is `serial`. */
export function carts(type: 'postgres' | 'mysql', variants: string, forbidden?: string) {
  const time = type === 'mysql' ? 'datetime(6)' : 'timestamp';
  const query = `CREATE TABLE cart (id int PRIMARY KEY, n int DEFAULT 0, at ${time} DEFAULT '2020-01-01');
    CREATE TABLE seen (cart int, earlier ${time}, later ${time});
    INSERT INTO cart (id) VALUES (1), (2), (3)`;
  return {
    version: 1,
    name: 'carts',
    app: {
      command: [process.execPath, fixture('carts.js'), ...variants.split(' ')],
      mode: 'service',
      env: { DATABASE_URL: '${db.url}', PORT: '${port}' },
      trigger: 'POST /1',
      b: { trigger: 'POST /2' },
    },
    dependencies: { db: { type } },
    prepare: [{ sql: { on: 'db', query } }],
    invariants: [
      forbidden
        ? { sql: { name: 'never', on: 'db', query: forbidden, rows: 0 } }
        : { serial: { name: 'same-as-serial' } },
    ],
  };
}

/** B has read one time that A wrote, and then the next. Only a pair between those two reads shows that. */
export const sawBothTouches = `SELECT 1 FROM seen WHERE cart = 1 AND earlier > '2021-01-01' AND later > earlier`;

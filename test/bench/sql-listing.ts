import { rowsOf } from '../helpers/postgres.ts';
import { compare, type Bench } from './bench.ts';
import { fencepost, floor, measure } from './child.ts';
import { withLab } from './lab.ts';

export const sqlListing: Bench = {
  name: 'sql',
  about: 'ls over 100,000 held ShedLock rows in PostgreSQL, beside a bare pg read',
  run: ({ sizes: { leaseRows }, ...options }) =>
    withLab('postgres', async ({ target }) => {
      await rowsOf(
        target,
        'CREATE TABLE shedlock (name varchar(64) PRIMARY KEY, lock_until timestamp, locked_at timestamp, locked_by varchar(255))',
      );
      await rowsOf(
        target,
        `INSERT INTO shedlock SELECT 'job-' || n, now() + interval '1 day', now(), 'host-' || n % 100 FROM generate_series(1, ${leaseRows}) n`,
      );
      await rowsOf(target, 'VACUUM ANALYZE shedlock');
      const subjects = ['table', 'name'].map((format) => ({
        name: `ls -o ${format}`,
        goal: { ratio: 3, peakMib: 150 },
        measure: () => measure(fencepost(['ls', '--target', target, '-o', format], leaseRows)),
      }));
      return compare(
        'sql',
        { name: 'bare pg read', measure: () => measure(floor('postgres', [target], leaseRows)) },
        subjects,
        options,
      );
    }),
};

/** Application files for sql-lease.js. */
import { fixture, pointId } from '../../helpers/app-harness.ts';

const setup = `DROP TABLE IF EXISTS shedlock, claim, bill;
  CREATE TABLE shedlock (name varchar(64) PRIMARY KEY, lock_until timestamp(3) NULL, locked_at timestamp(3) NULL, locked_by varchar(255));
  CREATE TABLE claim (id int PRIMARY KEY, locked_by varchar(255), locked_at timestamp(3) NULL);
  INSERT INTO claim VALUES (1, NULL, NULL);
  CREATE TABLE bill (paid int);
  INSERT INTO shedlock VALUES ('bill', '2020-01-01', '2020-01-01', 'nobody');
  INSERT INTO bill VALUES (0);`;

export function payer(system: string, ...variants: string[]) {
  const on = variants.includes('redis') ? 'db' : 'lock';
  return {
    version: 1,
    name: 'payer',
    app: {
      command: [process.execPath, fixture('sql-lease.js'), ...variants],
      env: { LOCK_URL: '${lock.url}', DATABASE_URL: `\${${on}.url}` },
    },
    lock: { system: on === 'db' ? 'redis' : system },
    faults: ['pause'],
    dependencies: on === 'db' ? { db: { type: system } } : {},
    setup: [{ sql: { on, query: setup } }],
    invariants: [{ sql: { name: 'paid-once', on, query: 'SELECT paid FROM bill', value: 1 } }],
  };
}

/** An application file for a variant that takes the row of `claim`. */
export function claimer(system: string, variant: string, more: object = {}, columns: object = {}) {
  const convention = {
    table: 'claim',
    columns: { name: 'id', owner: 'locked_by', acquired: 'locked_at', ...columns },
    ...more,
  };
  return { ...payer(system, ...variant.split(' ')), lock: { system, convention } };
}

/** The ID of the trial that pauses A before a statement. */
export function pauseBefore(text: string, channel = 'lock') {
  return `pause:${pointId(text, channel)}`;
}

/** Writes application files in which send-statements.js does the work of a scenario with statements. */
import { fileURLToPath } from 'node:url';

type Items = readonly (string | readonly string[])[];

export interface StatementScenario {
  readonly name: string;
  readonly protocol: string;
  readonly resource: {
    readonly database?: string;
    readonly noRow?: string;
    readonly work: Items | Readonly<Record<string, Items>>;
  };
  readonly invariants: readonly { readonly sql: { readonly name: string } }[];
}

/** The variables of A, and the `b` of the file. */
interface Cast {
  readonly a: object;
  readonly b?: object;
}

const program = fileURLToPath(new URL('send-statements.js', import.meta.url));
const lockName = 'lock:work';
const leaseS = 3;
/** The statements are judged only by their own invariants, so the program must be too. */
const noSerial = { serial: { name: 'no-serial', ignore: ['*'] } };

/** `run` moves the database's clock, whereas a program must really wait. Its claims end with its lock. */
function withShortClaims(sql: string): string {
  return sql.replace(/interval '[^']+'/g, `interval '${leaseS} seconds'`);
}

export interface ApplicationFile extends Readonly<Record<string, unknown>> {
  readonly lock: object | undefined;
}

export interface LockOptions {
  /** The convention of the table in which statements without a lock service keep their lease. */
  readonly leaseTable?: object | undefined;
  readonly lockServers?: 1 | 3;
}

/** A fault hits only instance A. So each operation takes that role, and so does each worker that a statement names. */
function castsOf({ work, noRow }: StatementScenario['resource']): readonly Cast[] {
  const operations: readonly Items[] = Array.isArray(work) ? [work] : Object.values(work);
  const works = operations.map((items) =>
    withShortClaims(JSON.stringify({ items, noRow })).replaceAll('${', () => '$${'),
  );
  const namesWorkers = works.some((one) => /'[AB]'/.test(one));
  return works.flatMap((ofA) =>
    works.flatMap((ofB): readonly Cast[] => {
      if (ofA === ofB && !namesWorkers) return [{ a: { WORK: ofA, WORKER: '${instance}' } }];
      const cast = (a: string, b: string): Cast => ({
        a: { WORK: ofA, WORKER: a },
        b: { env: { WORK: ofB, WORKER: b } },
      });
      return namesWorkers ? [cast('A', 'B'), cast('B', 'A')] : [cast('A', 'B')];
    }),
  );
}

export function asPrograms(
  { name, protocol, resource, invariants }: StatementScenario,
  setup: string,
  { leaseTable, lockServers = 1 }: LockOptions,
): readonly ApplicationFile[] {
  const { database = 'postgres' } = resource;
  const hasRedis = protocol !== 'none';
  const on = hasRedis || leaseTable === undefined ? 'db' : 'lock';
  const ofRedis = { LOCK_URL: '${lock.url}', LOCK_NAME: lockName, LEASE_MS: leaseS * 1000 };
  const env = { DATABASE_URL: `\${${on}.url}`, ...(hasRedis && ofRedis) };
  const lock = hasRedis
    ? { system: 'redis', name: lockName, members: lockServers }
    : leaseTable && { system: database, convention: leaseTable };
  return castsOf(resource).map(({ a, b }) => ({
    version: 1,
    name,
    app: { command: [process.execPath, program], env: { ...env, ...a }, b },
    lock,
    dependencies: on === 'db' ? { db: { type: database } } : {},
    prepare: [{ sql: { on, query: withShortClaims(setup) } }],
    invariants: [...invariants.map(({ sql }) => ({ sql: { ...sql, on } })), noSerial],
  }));
}

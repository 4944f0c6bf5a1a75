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

const program = fileURLToPath(new URL('send-statements.js', import.meta.url));
const lockName = 'lock:work';
const leaseS = 3;

/** `run` moves the database's clock, whereas a program must really wait. Its claims end with its lock. */
function withShortClaims(sql: string): string {
  return sql.replace(/interval '[^']+'/g, `interval '${leaseS} seconds'`);
}

/**
 * One file for each ordered pair of operations.
 * @param leaseTable the convention of the table in which statements without a lock service keep their lease
 */
export function asPrograms(
  { name, protocol, resource, invariants }: StatementScenario,
  setup: string,
  leaseTable?: object,
): readonly object[] {
  const { database = 'postgres', noRow, work } = resource;
  const operations: readonly Items[] = Array.isArray(work) ? [work] : Object.values(work);
  const workOf = (items: Items): string =>
    withShortClaims(JSON.stringify({ items, noRow })).replaceAll('${', () => '$${');
  const hasRedis = protocol !== 'none';
  const on = hasRedis || leaseTable === undefined ? 'db' : 'lock';
  const ofRedis = { LOCK_URL: '${lock.url}', LOCK_NAME: lockName, LEASE_MS: leaseS * 1000 };
  const env = { DATABASE_URL: `\${${on}.url}`, WORKER: '${instance}', ...(hasRedis && ofRedis) };
  const lock = hasRedis
    ? { system: 'redis', name: lockName }
    : leaseTable && { system: database, convention: leaseTable };
  return operations.flatMap((a) =>
    operations.map((b) => ({
      version: 1,
      name,
      app: {
        command: [process.execPath, program],
        env: { ...env, WORK: workOf(a) },
        ...(a !== b && { b: { env: { WORK: workOf(b) } } }),
      },
      lock,
      dependencies: on === 'db' ? { db: { type: database } } : {},
      prepare: [{ sql: { on, query: withShortClaims(setup) } }],
      invariants: invariants.map(({ sql }) => ({ sql: { ...sql, on } })),
    })),
  );
}

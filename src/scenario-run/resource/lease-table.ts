/**
 * Stores locks as rows in the business database. One conditional UPDATE acquires a lease and
 * increments `attempt` and `fence`. Leases expire by the database clock. A free lock keeps its row,
 * so its fence never decreases. A second table records every grant and how it ended.
 */
import {
  CommitUnknown,
  rowAsText,
  type ResourceDatabase,
  type SqlSession,
  type SqlValue,
} from '../../chaos/services/resource/database.ts';
import type {
  LeaseTableReply,
  LeaseRequest,
  LeaseStep,
} from '../../chaos/services/resource/lease-request.ts';

export const leaseTables = (countedKey: string): readonly string[] => [
  `leases (name TEXT PRIMARY KEY, owner TEXT, attempt BIGINT NOT NULL, fence BIGINT NOT NULL,
    lease_until BIGINT)`,
  `lease_grants (seq ${countedKey}, name TEXT NOT NULL, owner TEXT NOT NULL, fence BIGINT NOT NULL,
    lease_until BIGINT, ended TEXT)`,
];

interface Statement {
  readonly sql: string;
  readonly params: readonly SqlValue[];
}

/** Runs one request in one transaction. Never rejects: database errors are returned as replies. */
export async function queryLease(
  database: ResourceDatabase,
  request: LeaseRequest,
): Promise<LeaseTableReply> {
  const { requestId, step, name, owner = '', leaseMs = 0, fence = '0' } = request;
  const requested = { name, owner, lease: BigInt(leaseMs), fence: BigInt(fence) };
  const { sql, params } = statements[step](requested, database.nowMs);
  try {
    const rows = await database.transaction(async (session) => {
      const found = await session.all(sql, params);
      if (found.length > 0) await remember(session, request, found[0]?.['lease_until'] ?? null);
      return found;
    });
    return { requestId, rows: rows.map(rowAsText) };
  } catch (error) {
    const code = error instanceof CommitUnknown ? 'commit-unknown' : 'sql-error';
    return { requestId, code, error: `${step}: ${error instanceof Error ? error.message : ''}` };
  }
}

interface Requested {
  readonly name: string;
  readonly owner: string;
  readonly lease: bigint;
  readonly fence: bigint;
}

/** `now` is the database's own clock, as an expression. */
type Build = (requested: Requested, now: string) => Statement;

const free = (now: string): string => `(l.owner IS NULL OR l.lease_until <= ${now})`;
/** A lease without `lease_until` never expires. */
const held = (now: string): string =>
  `name = ? AND owner IS NOT NULL AND (lease_until IS NULL OR lease_until > ${now})`;
const mine = (now: string): string => `${held(now)} AND owner = ?`;

/** Acquires the row if `where` holds. One statement makes the check and the write atomic. */
function take(
  fence: string,
  where: string,
  now: string,
  { name, owner, lease }: Requested,
): Statement {
  return {
    sql: `INSERT INTO leases AS l (name, owner, attempt, fence, lease_until)
      VALUES (?, ?, 1, 1, ${now} + ?) ${onConflict(fence, where)}`,
    params: [name, owner, lease],
  };
}

const onConflict = (fence: string, where: string): string => `ON CONFLICT (name) DO UPDATE
  SET owner = excluded.owner, attempt = l.attempt + 1, fence = ${fence},
    lease_until = excluded.lease_until
  WHERE ${where} RETURNING fence, lease_until`;

const update = (set: string, where: string, params: readonly SqlValue[]): Statement => ({
  sql: `UPDATE leases SET ${set} WHERE ${where} RETURNING fence, lease_until`,
  params,
});

const poll = (where: string, now: string, params: readonly SqlValue[]): Statement => ({
  sql: `SELECT owner, fence, lease_until - ${now} AS ttl_ms FROM leases WHERE ${where}`,
  params,
});

const ended = 'owner = NULL, lease_until = NULL';

const statements: Readonly<Record<LeaseStep, Build>> = {
  take: (requested, now) => take('l.fence + 1', free(now), now, requested),
  'take-anyway': (requested, now) => take('l.fence + 1', '1 = 1', now, requested),
  confirm: ({ name, owner }, now) => poll(mine(now), now, [name, owner]),
  renew: ({ name, owner, lease }, now) =>
    update(`lease_until = ${now} + ?`, mine(now), [lease, name, owner]),
  release: ({ name, owner }, now) => update(ended, mine(now), [name, owner]),
  remove: ({ name, owner }, now) => update(ended, mine(now), [name, owner]),
  look: ({ name }, now) => poll(held(now), now, [name]),
  time: (_, now) => ({ sql: `SELECT ${now} AS now_ms`, params: [] }),
  grants: ({ name }, now) => ({
    sql: `SELECT seq, owner, fence, ended, lease_until - ${now} AS ttl_ms FROM lease_grants
      WHERE name = ? ORDER BY seq`,
    params: [name],
  }),
  clean: ({ name }) => ({
    sql: 'DELETE FROM leases WHERE substr(name, 1, ?) = ? RETURNING fence',
    params: [BigInt(name.length), name],
  }),
  'take-same-fence': (requested, now) => take('l.fence', free(now), now, requested),
  'take-numbered': ({ name, owner, lease, fence }, now) => ({
    sql: `INSERT INTO leases AS l (name, owner, attempt, fence, lease_until)
      VALUES (?, ?, 1, ?, ${now} + ?) ${onConflict('excluded.fence', free(now))}`,
    params: [name, owner, fence, lease],
  }),
  'take-without-expiry': ({ name, owner }, now) => ({
    sql: `INSERT INTO leases AS l (name, owner, attempt, fence, lease_until)
      VALUES (?, ?, 1, 1, NULL) ${onConflict('l.fence + 1', free(now))}`,
    params: [name, owner],
  }),
  'set-expiry': ({ name, lease }, now) =>
    update(`lease_until = ${now} + ?`, held(now), [lease, name]),
  'renew-anyone': ({ name, lease }, now) =>
    update(`lease_until = ${now} + ?`, held(now), [lease, name]),
  'renew-without-expiry': ({ name, owner }, now) =>
    update('lease_until = NULL', mine(now), [name, owner]),
  'renew-or-take': ({ name, owner, lease }, now) =>
    update(
      `owner = ?, lease_until = ${now} + ?`,
      `name = ? AND (owner = ? OR owner IS NULL OR lease_until <= ${now})`,
      [owner, lease, name, owner],
    ),
  'release-anyone': ({ name }, now) => update(ended, held(now), [name]),
};

/** Updates `lease_grants` after a statement has changed the lease row. */
async function remember(
  session: SqlSession,
  { step, name, owner = '' }: LeaseRequest,
  until: SqlValue,
): Promise<void> {
  const word = bookkeeping[step];
  if (word === 'granted') {
    await session.all(
      `INSERT INTO lease_grants (name, owner, fence, lease_until)
        SELECT name, owner, fence, lease_until FROM leases WHERE name = ?`,
      [name],
    );
  } else if (word === 'lengthened') {
    await session.all(`UPDATE lease_grants SET lease_until = ? WHERE seq = (${latestGrant})`, [
      until,
      name,
    ]);
  } else if (word !== undefined) {
    // A grant that another owner ends is recorded as removed.
    await session.all(
      `UPDATE lease_grants SET ended = CASE WHEN owner = ? THEN ? ELSE 'removed' END
        WHERE seq = (${latestGrant}) AND ended IS NULL`,
      [owner, word, name],
    );
  }
}

const latestGrant = 'SELECT MAX(seq) FROM lease_grants WHERE name = ?';

const bookkeeping: Readonly<
  Partial<Record<LeaseStep, 'granted' | 'lengthened' | 'released' | 'removed'>>
> = {
  take: 'granted',
  'take-anyway': 'granted',
  'take-same-fence': 'granted',
  'take-numbered': 'granted',
  'take-without-expiry': 'granted',
  'set-expiry': 'lengthened',
  renew: 'lengthened',
  'renew-anyone': 'lengthened',
  'renew-without-expiry': 'lengthened',
  'renew-or-take': 'lengthened',
  release: 'released',
  'release-anyone': 'released',
  remove: 'removed',
};

/** A migration row names no connection. The database's other sessions can still show a live owner. */
import { hostname, networkInterfaces } from 'node:os';
import { known, unknown, valueOf } from '../../../base/domain/known.ts';
import type { LockDetail, LockSnapshot, OwnerEvidence } from '../../../locks/model/lock.ts';
import { isLoopback } from '../../../base/domain/target.ts';
import type { SqlContext } from './context.ts';
import type { Activity } from './dialect.ts';
import { describeSession } from './session-snapshot.ts';

const maxNamedSessions = 5;
export const schemaChange =
  /(?:^|; ?)(?:create|alter|drop|rename|truncate|reindex) (?!(?:global |local )?temp(?:orary)? )/i;

export async function migrationEvidence(
  context: SqlContext,
  { holders }: LockSnapshot,
): Promise<Pick<LockDetail, 'evidence' | 'notes'>> {
  const activity = await context.dialect.readActivity(context);
  const others = (valueOf(activity) ?? []).filter(({ id }) => id !== context.database.sessionId);
  const active = others.filter((one) => one.isExecuting === true || one.isInTransaction);
  const changing = others.filter(
    (one) =>
      one.locksSchema ||
      (active.includes(one) && schemaChange.test(one.details['statement'] ?? '')),
  );
  const isOwnerHost = ownerHostTest(valueOf(holders)?.[0]?.owner ?? '');
  const fromOwner = others.filter(({ host }) => host !== null && isOwnerHost(host));
  const changingText = `the schema is being changed by ${listOf(changing)}`;
  const alive = [
    ...(changing.length > 0 ? [changingText] : []),
    ...(fromOwner.length > 0 ? [`the owner's host is connected: ${listOf(fromOwner)}`] : []),
  ];
  const seen =
    active.length === 0
      ? 'no other session is active at the moment'
      : `active, but perhaps unrelated: ${listOf(active)}`;
  const base = { name: 'owner-connection', source: 'database sessions', points: 'none' } as const;
  const evidence: OwnerEvidence[] = [
    ...alive.map((text) => ({ ...base, points: 'likely-alive' as const, finding: known(text) })),
    {
      ...base,
      name: 'active-sessions',
      finding:
        activity.kind === 'known'
          ? known(`the lock does not name its holder's session; ${seen}`)
          : unknown(activity.reason, activity.remedy),
    },
  ];
  if (alive.length === 0) {
    const reason = 'a running migration can be idle between statements';
    evidence.push({ ...base, finding: unknown(reason) });
  }
  return {
    evidence,
    notes:
      changing.length > 0
        ? [{ code: 'schema-changing', severity: 'warn', text: changingText }]
        : [],
  };
}

function listOf(sessions: readonly Activity[]): string {
  const named = sessions
    .slice(0, maxNamedSessions)
    .map((one) => describeSession({ ...one, details: { from: one.host, ...one.details } }));
  const more = sessions.length - named.length;
  return named.join('; ') + (more > 0 ? `; and ${more} more` : '');
}

/** Liquibase writes `host (address)`. The server sees an owner on this machine at a loopback address. */
function ownerHostTest(owner: string): (host: string) => boolean {
  const words = owner.toLowerCase().split(/[\s()#@,]+/);
  // An address can be followed by a port, and a host name by a process ID.
  const names = new Set(words.flatMap((word) => [word, word.replace(/:\d+$/, '')]));
  const addresses = Object.values(networkInterfaces()).flatMap((all = []) =>
    all.map(({ address }) => address),
  );
  const isLocal = [hostname().toLowerCase(), 'localhost', ...addresses].some((one) =>
    names.has(one),
  );
  return (host) => names.has(host.toLowerCase()) || (isLocal && isLoopback({ host }));
}

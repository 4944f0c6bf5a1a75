/**
 * Collects evidence about an owner from Redis: the key's idle time, and client connections that
 * match the owner value. A denied query gives an unknown finding that names the required
 * permission.
 */
import { formatDuration } from '../../../base/domain/duration.ts';
import { known, mapKnown, unknown, valueOf } from '../../../base/domain/known.ts';
import type { LockSnapshot, OwnerEvidence } from '../../../locks/model/lock.ts';
import { stringToText, type Text } from '../../../base/domain/text.ts';
import type { Sender } from '../client/connection.ts';
import { listClients, type ClientRow } from './clients.ts';
import type { IdleTime } from './idle-time.ts';
import { suspectList } from '../../../locks/model/likely-client.ts';

interface Context {
  readonly sender: Sender;
  readonly signal: AbortSignal;
}

export async function gatherEvidence(
  context: Context,
  snapshot: LockSnapshot,
  idle: IdleTime,
): Promise<OwnerEvidence[]> {
  if (snapshot.state === 'free' || snapshot.state === 'orphan-waiters') return [];
  return [idleEvidence(idle), await connectionEvidence(context, snapshot)];
}

/** For information only: a live holder may never touch its key, and any reader resets the time. */
function idleEvidence(idle: IdleTime): OwnerEvidence {
  const finding = mapKnown(
    idle,
    (ms) =>
      `the key has not been accessed for ${formatDuration(ms)}; this does not show whether the holder is alive`,
  );
  return { name: 'idle-time', source: 'OBJECT IDLETIME', points: 'none', finding };
}

async function connectionEvidence(
  context: Context,
  snapshot: LockSnapshot,
): Promise<OwnerEvidence> {
  const base = { name: 'owner-connection', source: 'CLIENT LIST' };
  const owners = (valueOf(snapshot.holders) ?? []).map((holder) => holder.owner);
  const clients = await listClients(context.sender, { signal: context.signal });
  if (clients.kind === 'unknown') return { ...base, points: 'none', finding: clients };
  const rows = clients.value;
  const compared = owners.slice(0, maxCompared);
  const [match] = compared.flatMap((owner) => rows.find((row) => isOwnersClient(row, owner)) ?? []);
  if (match !== undefined) {
    return { ...base, points: 'likely-alive', finding: known(describeClient(match)) };
  }
  const named = compared.length === owners.length && owners.some((owner) => addressIn.test(owner));
  return {
    ...base,
    ...renewalSuspects(rows, snapshot),
    points: 'none',
    finding: named
      ? known(`none of the ${rows.length} connections comes from the address in the owner value`)
      : unknown('the owner value does not identify a client connection'),
  };
}

const renewalCommand = /^(?:eval(?:sha)?|fcall|p?expire(?:at)?|set|p?setex|getex|zadd|exec|wait)$/;
const maxCompared = 200;

/** Recently active clients whose last command can extend a lease, most recent first. */
function renewalSuspects(
  rows: readonly ClientRow[],
  { lease }: LockSnapshot,
): Pick<OwnerEvidence, 'suspects' | 'clients'> {
  if (lease.kind !== 'ttl') return {};
  // Some libraries renew only when a fifth of the lease is left.
  const maxIdleMs = Math.max(60_000, 4 * lease.ttlMs);
  const active = rows
    .filter((one) => renewalCommand.test(one.command) && one.idleMs <= maxIdleMs)
    .sort((a, b) => a.idleMs - b.idleMs);
  const clients = active.slice(0, maxCompared).map((one) => ({
    address: stringToText(one.address),
    name: stringToText(one.name),
    idleMs: one.idleMs,
    mayBePolling: one.command === 'set',
    description: `${describeClient(one)}, last command ${one.command}`,
  }));
  return clients.length === 0
    ? { clients }
    : { suspects: suspectList(clients, active.length), clients };
}

const addressIn = /(?:\d{1,3}\.){3}\d{1,3}/;

/**
 * Whether the owner value contains the client's name or address, or the name contains the value.
 */
function isOwnersClient({ address, name }: ClientRow, owner: Text): boolean {
  if (name.length >= 4 && (contains(owner, name) || contains(name, owner))) return true;
  const host = address.replace(/:\d+$/, '').replace(/^\[|\]$/g, '');
  return (
    contains(owner, address) ||
    (addressIn.test(host) && contains(owner, host) && !/:\d/.test(owner))
  );
}

/** `part` occurs in `whole` and is not a piece of a longer word or number. */
function contains(whole: string, part: string): boolean {
  if (part.length < 4) return false;
  for (let at = whole.indexOf(part); at !== -1; at = whole.indexOf(part, at + 1)) {
    const around = `${whole[at - 1] ?? ''} ${whole[at + part.length] ?? ''}`;
    if (!/[A-Za-z0-9]/.test(around)) return true;
  }
  return false;
}

function describeClient({ id, address, name, ageMs, idleMs }: ClientRow): string {
  const called = name === '' ? '' : ` named ${name}`;
  return stringToText(
    `client ${id} ${address}${called} is connected for ${formatDuration(ageMs)}, idle for ${formatDuration(idleMs)}`,
  );
}

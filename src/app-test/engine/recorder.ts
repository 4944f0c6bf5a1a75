/** Turns the exchanges and grants of a trial into plain data without values. */
import { createHash } from 'node:crypto';
import { maskName } from '../../proxy/mask.ts';
import { anyPointOf, pointOf, type Exchange } from '../instance/trace.ts';
import { emptyTransactions, isTransactionControl } from '../instance/transactions.ts';
import { isApparentLock, isApparentRelease } from '../lock/apparent-locks.ts';
import { expires } from '../lock/grant.ts';
import type { RecordedGrant, RecordedRequest, RequestRole } from './record.ts';
import type { Scene } from './scene.ts';

const tableName =
  /\b(?:from|join|(?<!(?:for|key|do) )update|into|truncate) (?:only |ignore )?([^ (),;]+)/g;
const commit = /(?:^|; ?)(?:commit|end)\b/i;

type Visibility = Pick<RecordedRequest, 'committedMs' | 'snapshotMs'>;

/** Times are from `performance.now()`. */
export function recordedRequests(scene: Scene): readonly RecordedRequest[] {
  const firstRuns = new Set(scene.actors.values());
  const digests: string[] = [];
  return scene.execution.instances
    .flatMap((instance) => {
      const exchanges = instance.gate.trace.exchanges.filter(
        ({ original, reply }) => original === undefined && reply?.status !== 'resend',
      );
      const visibility = visibilityOf(exchanges);
      const empty = emptyTransactions(exchanges);
      return exchanges.map((exchange) => ({
        ...recorded(scene, exchange),
        ...(empty.has(exchange) && ({ role: 'setup' } as const)),
        values: valuesOf(exchange, digests),
        ...visibility.get(exchange),
        ...(!firstRuns.has(instance) && { rerun: true }),
      }));
    })
    .sort((a, b) => a.atMs - b.atMs);
}

export function recordedGrants({ execution, context }: Scene): readonly RecordedGrant[] {
  const { store } = context.environment;
  return (['A', 'B'] as const).flatMap((instance) =>
    execution.tracker.grantsToActor(instance).map((grant) => {
      const { record, fromMs, toMs, releasedBy, taken } = grant;
      const leaseMs = grant.leaseMs && Math.max(grant.leaseMs, grant.renewedMs ?? 0);
      const ended = taken === true || releasedBy?.busyRecord === record ? 'taken' : 'expired';
      const end = releasedBy?.actor === instance ? 'released' : ended;
      const name = store.nameOf(record);
      const lease = { expires: expires(grant), leaseMs };
      return { instance, name, fromMs, toMs, ...lease, end: toMs === undefined ? undefined : end };
    }),
  );
}

function recorded(scene: Scene, exchange: Exchange): RecordedRequest {
  const { actor, channel, request, signature, reply, arrivedMs, sentMs } = exchange;
  const { busyRecord, lockEffect } = exchange;
  return {
    instance: actor,
    channel,
    text: request.text,
    signature,
    role: roleOf(scene, exchange),
    writes: request.effect === 'write' && request.transactional !== true,
    objects: objectsOf(scene, exchange),
    point: exchange.occurrence > 0 ? pointOf(exchange) : undefined,
    anyPoint: exchange.ordinal > 0 ? anyPointOf(exchange) : undefined,
    arrivedMs,
    sentMs,
    repliedMs: exchange.repliedMs,
    atMs: effectMs(exchange),
    reply: reply && { text: reply.text, status: reply.status, injected: reply.injected === true },
    lockEffect,
    connection: request.backendId,
    inTransaction: reply?.uncommitted,
    busyLock: busyRecord && scene.context.environment.store.nameOf(busyRecord),
    contests: scene.contests(exchange),
    idle: scene.baseline.idle.has(signature),
    awaitsReplicas: request.awaitsReplicas,
  };
}

/** A request that unblocks the other instance may be answered after that instance is. */
function effectMs(exchange: Exchange): number {
  const { arrivedMs, sentMs = arrivedMs, repliedMs = sentMs, request } = exchange;
  return isTransactionControl(exchange) || isApparentRelease(request.text) ? sentMs : repliedMs;
}

/** Numbers the distinct values, so that they can be compared without being saved. */
function valuesOf({ request }: Exchange, digests: string[]): number | undefined {
  const { text, payloads, records } = request;
  if (!isApparentLock(text)) return undefined;
  const hash = createHash('sha256');
  for (const part of payloads ?? records ?? []) hash.update(part);
  const digest = hash.digest('hex');
  if (!digests.includes(digest)) digests.push(digest);
  return digests.indexOf(digest);
}

function roleOf(scene: Scene, exchange: Exchange): RequestRole {
  const { ordinal, signature } = exchange;
  if (ordinal === 0) return 'setup';
  if (scene.baseline.background.has(signature)) return 'timer';
  if (isTransactionControl(exchange)) return 'transaction';
  return scene.isData(exchange) ? 'data' : 'lock';
}

function objectsOf(
  { context, baseline }: Scene,
  { channel, request }: Exchange,
): readonly string[] {
  if (context.environment.services.get(channel)?.sql !== undefined) {
    const text = request.text.toLowerCase().replace(/["`]/g, '');
    return [
      ...new Set([...text.matchAll(tableName)].map(([, name = '']) => name.replace(/.*\./, ''))),
    ];
  }
  const records = (request.records ?? []).filter((record) => !baseline.scope.includes(record));
  // A script that declares no keys has its arguments as records, and they may be values.
  return [...new Set(records.map((record) => maskName(record.replace(/^\d+:/, ''))))].filter(
    (name) => request.text.includes(name),
  );
}

/** Follows the transactions of each connection. */
function visibilityOf(exchanges: readonly Exchange[]): ReadonlyMap<Exchange, Visibility> {
  const result = new Map<Exchange, Visibility>();
  const open = new Map<string, Exchange[]>();
  for (const exchange of exchanges.filter(({ sentMs }) => sentMs !== undefined)) {
    const { channel, request, reply } = exchange;
    const connection = `${channel} ${request.backendId ?? ''}`;
    const statements = [...(open.get(connection) ?? []), exchange];
    const first = statements.find((one) => !isTransactionControl(one));
    const snapshotMs = first?.sentMs;
    result.set(exchange, { snapshotMs });
    if (reply?.uncommitted === true && !commit.test(request.text)) {
      open.set(connection, statements);
      continue;
    }
    open.delete(connection);
    if (reply?.status === 'rejected') continue;
    for (const one of statements.filter(hadEffect))
      result.set(one, { ...result.get(one), committedMs: effectMs(exchange) });
  }
  return result;
}

/** A write without a reply may have had one. */
function hadEffect({ request, reply }: Exchange): boolean {
  return request.effect === 'write' && reply?.status !== 'rejected';
}

/**
 * Migrates the lock's slot to another Cluster node. The source answers ASK for missing keys during
 * the migration, and MOVED afterward. Clients must follow with the same owner token.
 */
import { z } from 'zod';
import { notApplied } from '../../../domain/errors.ts';
import type { Evidence } from '../../../domain/lock/evidence.ts';
import type { Fault, FaultContext } from '../../../scenario-run/faults/fault.ts';
import { endOnce, type ActiveFault, type FaultPlace } from '../../../chaos/server-faults/fault.ts';
import { openReplicated, order, replyText, type DataServer } from './redis-servers.ts';
import { items } from '../client/replies.ts';

/** Sends CLUSTER SETSLOT. Tests replace it to verify the evidence checks. */
export type SlotSetter = (node: DataServer, ...args: readonly string[]) => Promise<void>;

const byCommand: SlotSetter = (node, ...args) => order(node, 'CLUSTER', 'SETSLOT', ...args);
const keysAtOnce = '100';
const moveWithinMs = '3000';

/** @param set replaces the default injector */
export function createMigrateSlot(set: SlotSetter = byCommand): Fault {
  return {
    name: 'migrate-slot',
    title: "move the lock's slot to another node of a Cluster",
    options: z.strictObject({}),
    kind: 'lasting',
    needsServers: 3,
    unavailable,
    live: () => "on a live server, this fault would also move other clients' keys",
    undo: 'complete the migration; if fencepost crashes, stop the servers',
    begin: (context) => beginMigration(context, set),
  };
}

export const migrateSlot: Fault = createMigrateSlot();

function unavailable({ kind }: FaultPlace): string | undefined {
  return kind === 'redis-cluster' ? undefined : 'this fault requires Redis Cluster';
}

interface Migration {
  readonly slot: string;
  readonly from: DataServer;
  readonly to: DataServer;
  readonly ids: ReadonlyMap<DataServer, string>;
}

async function beginMigration(context: FaultContext, set: SlotSetter): Promise<ActiveFault> {
  const { lock, nowNs } = context;
  const nodes = await openReplicated(context);
  try {
    const migration = await planMigration(nodes.primary, nodes.primaries, lock);
    const { slot, from, to, ids } = migration;
    const requested = await answeredQuery(from);
    await context.willDo(`slot ${slot} migrates to ${to.name}`, { type: 'ends-with-run' });
    await set(to, slot, 'IMPORTING', ids.get(from) ?? '');
    await set(from, slot, 'MIGRATING', ids.get(to) ?? '');
    const on = await stateEvidence(migration, nowNs);
    const end = async (): Promise<readonly Evidence[]> => {
      const sent = (await answeredQuery(from)) - requested;
      await moveKeys(migration);
      for (const node of [to, from]) await set(node, slot, 'NODE', ids.get(to) ?? '');
      const evidence = [redirected(from, sent, nowNs), await ownerEvidence(migration, nowNs)];
      nodes.close();
      return evidence;
    };
    return { target: from.name, evidence: [on], end: endOnce(end) };
  } catch (error) {
    nodes.close();
    throw error;
  }
}

async function planMigration(
  from: DataServer,
  primaries: readonly DataServer[],
  lock: string,
): Promise<Migration> {
  const to = primaries.find((one) => one !== from);
  if (to === undefined) {
    throw notApplied('there is no other primary to take the slot');
  }
  const slot = await replyText(from.connection, 'CLUSTER', 'KEYSLOT', lock);
  const ids = new Map<DataServer, string>();
  for (const node of [from, to]) ids.set(node, await replyText(node.connection, 'CLUSTER', 'MYID'));
  return { slot, from, to, ids };
}

/** The number of ASK redirections that the node has sent. */
async function answeredQuery({ connection }: DataServer): Promise<number> {
  const text = await replyText(connection, 'INFO', 'errorstats');
  return Number(/errorstat_ASK:count=(\d+)/.exec(text)?.[1] ?? '0');
}

/** Checks CLUSTER NODES for `[slot->-id]` on the source and `[slot-<-id]` on the destination. */
async function stateEvidence(
  { slot, from, to, ids }: Migration,
  nowNs: () => bigint,
): Promise<Evidence> {
  const leaves = (await mapOf(from)).includes(`[${slot}->-${ids.get(to) ?? ''}]`);
  const arrives = (await mapOf(to)).includes(`[${slot}-<-${ids.get(from) ?? ''}]`);
  return {
    source: `${from.name} and ${to.name}`,
    atNs: nowNs(),
    fact: `slot ${slot} ${leaves ? 'leaves' : 'stays at'} ${from.name}, ${to.name} ${arrives ? 'is importing it' : 'is not importing it'}`,
    proves: 'the slot is migrating',
    holds: leaves && arrives,
  };
}

function redirected({ name }: DataServer, count: number, nowNs: () => bigint): Evidence {
  return {
    source: name,
    atNs: nowNs(),
    fact: `${count} requests answered with ASK`,
    proves: 'the lock was requested during the migration',
    holds: count > 0,
  };
}

async function ownerEvidence(
  { slot, from, to }: Migration,
  nowNs: () => bigint,
): Promise<Evidence> {
  const left = await from.connection.send('CLUSTER', 'COUNTKEYSINSLOT', slot);
  const moved = left.outcome === 'ok' && left.value === 0n;
  const settled = !`${await mapOf(from)}${await mapOf(to)}`.includes(`[${slot}-`);
  return {
    source: `${from.name} and ${to.name}`,
    atNs: nowNs(),
    fact: `${from.name} has ${moved ? 'no key' : 'keys'} of slot ${slot}, which is ${settled ? `${to.name}'s` : 'migrating'}`,
    proves: 'the migration is over',
    holds: moved && settled,
  };
}

function mapOf({ connection }: DataServer): Promise<string> {
  return replyText(connection, 'CLUSTER', 'NODES');
}

async function moveKeys({ slot, from, to }: Migration): Promise<void> {
  const { host, port } = to.endpoint;
  for (;;) {
    const reply = await from.connection.send('CLUSTER', 'GETKEYSINSLOT', slot, keysAtOnce);
    const keys = reply.outcome === 'ok' ? items(reply.value).map(String) : [];
    if (keys.length === 0) return;
    await order(from, 'MIGRATE', host, String(port), '', '0', moveWithinMs, 'KEYS', ...keys);
  }
}

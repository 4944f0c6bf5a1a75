/**
 * Cuts one server from its peers, while clients still reach it. The step's worker uses only that
 * server, and the others use only the rest.
 */
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { formatDuration } from '../../base/domain/duration.ts';
import { errorMessage, notApplied } from '../../base/domain/errors.ts';
import type { Evidence } from '../../base/domain/evidence.ts';
import { aimedRoles, type AimedRole } from '../fault-table/server-command.ts';
import { untilTrue } from '../../base/platform/until-true.ts';
import type { ServerDriver } from '../drivers/server-driver.ts';
import type { Member } from '../protocol/cluster-access.ts';
import {
  memberInRole,
  observeAgain,
  pollIntervalMs,
  wholeEvidence,
  wholeServers,
} from './effects.ts';
import {
  endOnce,
  type ActiveFault,
  type FaultOptions,
  type FaultPlace,
  type ServerFault,
  type ServerFaultContext,
  type SideOf,
  declaredFault,
} from './fault.ts';
import { IsolationMeter } from './isolation-meter.ts';
import { leaderIn, openEnsemble } from './members.ts';

/** How the two sides of a partition behave in one system. */
export interface PartitionSides {
  /** The isolated server grants locks by itself, so its worker goes on before the election. */
  readonly grantsAlone: boolean;
  /** It can change with the election. */
  readonly sideOf: SideOf;
  /** Call it once the server is cut off. The result waits until the rest serves locks without it. */
  watchRest(): Promise<() => Promise<Evidence>>;
}

/** Called while the cluster is whole. */
type OpenSides = (context: ServerFaultContext, member: Member) => Promise<PartitionSides>;

/** @param replicated the topologies with asynchronous replicas and elections, and how they divide */
export function partitionWith(replicated: ReadonlyMap<string, OpenSides>): ServerFault {
  return {
    ...declaredFault('partition'),
    title: 'cut the primary, the leader or a follower from its peers, with this worker on its side',
    options: z.strictObject({ server: z.enum(aimedRoles).optional() }),
    needsProxies: true,
    unavailable: (place, options) => whyNot(place, roleOf(options), replicated.has(place.kind)),
    actions: (_kind, options) => [['isolate', roleOf(options)]],
    undo: 'let the isolated server rejoin; the new primary remains',
    begin: (context) =>
      beginPartition(context, replicated.get(context.target.kind) ?? ensembleSides),
  };
}

/** For the systems that grant a lock only with a quorum. */
export const partition = partitionWith(new Map());

function roleOf({ server }: FaultOptions): AimedRole {
  return server === 'replica' ? server : 'primary';
}

function whyNot(
  { support }: FaultPlace,
  role: AimedRole,
  isReplicated: boolean,
): string | undefined {
  if (support.members === undefined && !isReplicated)
    return 'this fault requires Sentinel, Cluster, etcd or ZooKeeper, which hold elections';
  if (isReplicated && role === 'replica')
    return 'a replica grants no locks, so only the primary can be isolated; use lose-replica';
  return undefined;
}

async function beginPartition(
  context: ServerFaultContext,
  openSides: OpenSides,
): Promise<ActiveFault> {
  const servers = await wholeServers(context);
  const { access, target } = servers.source;
  const member = await memberInRole(servers, roleOf(context.options), context);
  const sides = await openSides(context, member);
  if ((await servers.shows('isolate', member.name)) !== false)
    throw notApplied(`${member.name} was not seen to reach its peers before the partition`);
  await context.willDo(`${member.name} isolated`, { type: 'ends-with-run' });
  const meter = new IsolationMeter(
    member.name,
    await access.openLeaseProbe(target, member.endpoint),
  );
  const one = new Partition({ context, servers, sides, meter, name: member.name });
  return {
    target: member.name,
    evidence: await context.withoutPolling(() => one.begin()),
    strandsWorker: !sides.grantsAlone,
    settle: () => context.withoutPolling(() => one.settle()),
    isolation: () => meter.report(),
    end: endOnce(() => context.withoutPolling(() => one.end())),
  };
}

interface PartitionParts {
  readonly context: ServerFaultContext;
  readonly servers: ServerDriver;
  readonly sides: PartitionSides;
  readonly meter: IsolationMeter;
  /** Of the isolated server. */
  readonly name: string;
}

class Partition {
  readonly #parts: PartitionParts;
  #awaitRest: (() => Promise<Evidence>) | undefined;

  constructor(parts: PartitionParts) {
    this.#parts = parts;
  }

  async begin(): Promise<readonly Evidence[]> {
    const { context, servers, sides, meter, name } = this.#parts;
    context.divideClients(sides.sideOf);
    try {
      if (!(await servers.disturb('isolate', name, meter.markCut.bind(meter)))) {
        const reason = (await servers.answers(name))
          ? `${name} still reaches its peers ${formatDuration(servers.source.recoveryMs)} after its "isolate" command`
          : `${name} does not answer after its "isolate" command, which must let clients through`;
        servers.distrust('isolate', reason);
        throw notApplied(reason);
      }
      const cut = this.#isolatedSide(
        'answers, but does not reach its peers',
        'it is cut off',
        true,
      );
      this.#awaitRest = await sides.watchRest();
      return [cut, ...(sides.grantsAlone ? [] : await this.settle())];
    } catch (error) {
      meter.stop();
      context.divideClients(undefined);
      throw error;
    }
  }

  async settle(): Promise<readonly Evidence[]> {
    const { context, servers, sides, name } = this.#parts;
    const awaitRest = this.#awaitRest;
    this.#awaitRest = undefined;
    if (awaitRest === undefined) return [];
    const evidence = await awaitRest().catch((error: unknown): Evidence => {
      const fact = `without ${name}, ${errorMessage(error)}`;
      // The command may have divided the rest too.
      if (!servers.stopSignal.aborted) servers.distrust('isolate', fact);
      return {
        source: 'the other servers',
        atNs: context.nowNs(),
        fact,
        proves: restGoesOn,
        holds: false,
      };
    });
    context.divideClients(sides.sideOf);
    return [evidence];
  }

  async end(): Promise<readonly Evidence[]> {
    const { context, servers, meter, name } = this.#parts;
    const settled = await this.settle();
    const holds = (await servers.shows('isolate', name)) === true;
    const fact = holds ? 'is still cut off' : 'was not seen to stay cut off until "rejoin"';
    const lasted = this.#isolatedSide(fact, 'the partition lasted', holds);
    meter.stop();
    try {
      await servers.recover(servers.isolated);
      return [...settled, lasted, await wholeEvidence(servers, context)];
    } finally {
      context.divideClients(undefined);
    }
  }

  #isolatedSide(fact: string, proves: string, holds: boolean): Evidence {
    const { name, context } = this.#parts;
    return { source: name, atNs: context.nowNs(), fact: `${name} ${fact}`, proves, holds };
  }
}

export const restGoesOn = 'the other servers go on without it';

async function ensembleSides(
  context: ServerFaultContext,
  isolated: Member,
): Promise<PartitionSides> {
  const ensemble = await openEnsemble(context);
  const { servers } = ensemble;
  const { recoveryMs } = servers.source;
  const awaitRest = async (): Promise<Evidence> => {
    let leader = isolated.name;
    const hasQuorum = async (): Promise<boolean> => {
      leader = leaderIn(await ensemble.roles()) ?? isolated.name;
      return leader !== isolated.name && (await servers.shows('isolate', leader)) === false;
    };
    if (!(await untilTrue(hasQuorum, recoveryMs, context.signal, pollIntervalMs)))
      throw notApplied(`the other members had no quorum within ${formatDuration(recoveryMs)}`);
    await observeAgain(context, recoveryMs);
    const fact = `${leader} leads a quorum without it`;
    return { source: leader, atNs: context.nowNs(), fact, proves: restGoesOn, holds: true };
  };
  return {
    grantsAlone: false,
    sideOf: (server) => (isDeepStrictEqual(server, isolated.endpoint) ? 'isolated' : 'rest'),
    watchRest: () => Promise.resolve(awaitRest),
  };
}

/**
 * The slot map of a Redis Cluster. Nodes may disagree after a failover; the highest epoch wins.
 * CLUSTER SLOTS returns {first, last, {host, port, id, …}, {replica}, …} for each range.
 */
import type { Ability } from '../../../locks/model/server-info.ts';
import {
  displayEndpoint,
  reachableAt,
  type Endpoint,
  type NatEntry,
  type Target,
} from '../../../base/domain/target.ts';
import { stringToText } from '../../../base/domain/text.ts';
import { slotCount } from '../target.ts';
import { badReply } from './errors.ts';
import { asArray, asBuffer, asNumber, asText, parsePairs } from './replies.ts';

export interface ClusterNode {
  readonly id: string;
  readonly announced: Endpoint;
  /** The address after NAT mapping. */
  readonly endpoint: Endpoint;
  readonly primary: boolean;
}

interface SlotRange {
  readonly first: number;
  readonly last: number;
  readonly owner: ClusterNode;
}

/** One node's view of the cluster. */
export class ClusterMap {
  /** The reporting node's epoch. It increases with each failover and slot migration. */
  readonly epoch: number;
  readonly health: Ability;
  /** The node reports a failed cluster, and primaries whose failure no majority has confirmed. */
  readonly isCutOff: boolean;
  /** Primaries that serve slots, then replicas, without duplicates. */
  readonly nodes: readonly ClusterNode[];
  readonly #ranges: readonly SlotRange[];

  private constructor(
    info: ReadonlyMap<string, string>,
    nodes: readonly ClusterNode[],
    ranges: readonly SlotRange[],
  ) {
    this.epoch = Number(info.get('cluster_current_epoch') ?? 0);
    this.nodes = nodes;
    this.#ranges = ranges;
    this.health = healthOf(info, ranges);
    this.isCutOff =
      info.get('cluster_state') !== 'ok' && Number(info.get('cluster_slots_pfail')) > 0;
  }

  /** @param source the node that replied */
  static parse(
    target: Target,
    source: Endpoint,
    slotsReply: unknown,
    infoReply: unknown,
  ): ClusterMap {
    const nodes = new Map<string, ClusterNode>();
    const ranges = asArray(slotsReply, 'CLUSTER SLOTS').map((range): SlotRange => {
      const [first, last, ...members] = asArray(range, 'CLUSTER SLOTS');
      const [owner] = members.map((member, index) => {
        const node = parseNode(target, source, member, index === 0);
        if (!nodes.has(node.id)) nodes.set(node.id, node);
        return node;
      });
      if (owner === undefined) throw badReply('CLUSTER SLOTS');
      return {
        first: asNumber(first, 'CLUSTER SLOTS'),
        last: asNumber(last, 'CLUSTER SLOTS'),
        owner,
      };
    });
    const info = parsePairs(asBuffer(infoReply, 'CLUSTER INFO').toString(), /\r?\n/, ':');
    const all = [...nodes.values()];
    return new ClusterMap(
      info,
      [...all.filter(({ primary }) => primary), ...all.filter(({ primary }) => !primary)],
      ranges,
    );
  }

  /** The slots at which the owner can change. */
  get boundaries(): readonly number[] {
    return this.#ranges.flatMap(({ first, last }) => [first, last + 1]);
  }

  get primaries(): readonly ClusterNode[] {
    return this.nodes.filter(({ primary }) => primary);
  }

  /** Returns undefined if no node serves the slot. */
  ownerOf(slot: number): ClusterNode | undefined {
    return this.#ranges.find(({ first, last }) => slot >= first && slot <= last)?.owner;
  }
}

/** The host of a node that announces none. Clients then use the host of the node that replied. */
export const noHost = '?';

/** Applies the target's NAT map to an address that the node at `source` announced. */
export function resolveAddress(
  target: Target,
  { host, port }: Endpoint,
  source: Pick<Endpoint, 'host'>,
): NatEntry {
  const announced = { host: host === '' ? noHost : host, port };
  const mapped = reachableAt(target, announced);
  const reachable =
    mapped.host === noHost ? reachableAt(target, { host: source.host, port }) : mapped;
  return { announced, reachable };
}

function parseNode(
  target: Target,
  source: Endpoint,
  member: unknown,
  primary: boolean,
): ClusterNode {
  const [host, port, id] = asArray(member, 'CLUSTER SLOTS');
  const address = {
    host: host === null ? '' : asText(host, 'CLUSTER SLOTS'),
    port: asNumber(port, 'CLUSTER SLOTS'),
  };
  const { announced, reachable } = resolveAddress(target, address, source);
  return { id: asBuffer(id, 'CLUSTER SLOTS').toString(), announced, endpoint: reachable, primary };
}

/** Parses CLUSTER NODES, whose lines are `id host:port@bus[,hostname] flags …`. */
export function parseNodeList(reply: unknown): readonly (Endpoint & { readonly id: string })[] {
  if (!Buffer.isBuffer(reply)) return [];
  return [...reply.toString().matchAll(/^(\w+) (.*):(\d+)@\d+\S* (\S+)/gm)].flatMap(
    ([, id = '', host = '', port, flags = '']) =>
      /noaddr|handshake/.test(flags) ? [] : [{ id, host: stringToText(host), port: Number(port) }],
  );
}

function healthOf(info: ReadonlyMap<string, string>, ranges: readonly SlotRange[]): Ability {
  const covered = ranges.reduce((sum, { first, last }) => sum + last - first + 1, 0);
  if (covered < slotCount) {
    return {
      can: false,
      reason: `${slotCount - covered} of ${slotCount} slots are served by no node`,
    };
  }
  const state = info.get('cluster_state');
  if (state !== 'ok') {
    return { can: false, reason: `cluster_state is ${stringToText(state ?? 'not reported')}` };
  }
  const failing = Number(info.get('cluster_slots_fail') ?? 0);
  const doubtful = Number(info.get('cluster_slots_pfail') ?? 0);
  return failing + doubtful > 0
    ? { can: false, reason: `the nodes that serve ${failing + doubtful} slots do not respond` }
    : { can: true };
}

/** One message for each node whose map differs from the chosen one. */
export function disagreements(
  chosen: ClusterMap,
  others: readonly { readonly source: Endpoint; readonly map: ClusterMap }[],
): readonly string[] {
  return others.flatMap(({ source, map }) => {
    const slot = differingSlot(chosen, map);
    if (slot === undefined) return [];
    const [here, there] = [chosen.ownerOf(slot), map.ownerOf(slot)].map(nameOf);
    return [
      `${displayEndpoint(source)} reports slot ${slot} at ${there}, but the newest configuration has ${here}`,
    ];
  });
}

/** The first slot whose owner differs between the maps, if any. */
export function differingSlot(one: ClusterMap, other: ClusterMap): number | undefined {
  return [...one.boundaries, ...other.boundaries]
    .sort((a, b) => a - b)
    .find((slot) => one.ownerOf(slot)?.id !== other.ownerOf(slot)?.id);
}

function nameOf(node: ClusterNode | undefined): string {
  return node === undefined ? 'nobody' : stringToText(displayEndpoint(node.endpoint));
}

/**
 * A link to a Redis Cluster: each command goes to the node of its key's slot. MOVED and ASK are
 * followed, since a node that answers so has done nothing; whatever else went wrong is the outcome.
 */
import calculateSlot from 'cluster-key-slot';
import { TargetError } from '../../../domain/errors.ts';
import {
  displayEndpoint,
  displayTarget,
  reachableAt,
  type Endpoint,
  type NatEntry,
  type Target,
} from '../../../domain/target.ts';
import type { Reply } from '../../../chaos/protocol/protocol.ts';
import {
  isElsewhere,
  isUnreached,
  items,
  serverLink,
  type Command,
  type LinkOptions,
  type NamedServer,
  type RedisLink,
  type RedisSender,
  type RedisValue,
  type ServerLink,
} from './redis-link.ts';

const maxRedirections = 3;

/** The host of a node that announces none: it is meant to be reached at that of the node that told. */
const noHost = '?';

interface ClusterNode extends NatEntry {
  readonly id: string;
}

/** Slots `from` to `to` and the nodes that have them, the primary first. */
interface Range {
  readonly from: number;
  readonly to: number;
  readonly nodes: readonly ClusterNode[];
}

/** @throws {TargetError | PermissionError} when no node can be reached or none has a map */
export async function openClusterLink(options: LinkOptions): Promise<RedisLink> {
  const link = new ClusterLink(options);
  const failure = await link.open();
  if (failure === undefined) return link;
  link.close();
  throw failure;
}

class ClusterLink implements RedisLink {
  readonly #options: LinkOptions;
  readonly #target: Target;
  readonly #links = new Map<string, ServerLink>();
  #map: Promise<readonly Range[]> | undefined;

  constructor(options: LinkOptions) {
    this.#options = options;
    this.#target = options.target;
  }

  async open(): ReturnType<ServerLink['open']> {
    const seeds = this.#target.endpoints.map((endpoint) => this.#at(endpoint));
    const failures = await Promise.all(seeds.map((seed) => seed.open()));
    if (failures.every((failure) => failure !== undefined)) return failures[0];
    return (await this.#ranges()).length === 0 ? this.#noMap() : undefined;
  }

  async send(...command: Command): Promise<Reply<{ value: RedisValue }>> {
    let node = await this.#ownerOf(keyOf(command));
    let reply = await this.#sent(node, command);
    if (isUnreached(reply)) {
      // It got nothing, and another node may serve the slot by now.
      node = await this.#ownerOf(keyOf(command));
      reply = await this.#sent(node, command);
    }
    for (let turn = 0; turn < maxRedirections; turn += 1) {
      const to = redirection(reply);
      if (to === undefined || node === undefined) return reply;
      node = this.#at(this.#reached(to.endpoint, node.endpoint));
      reply = to.request ? await queryOn(node, command) : await this.#sent(node, command);
    }
    return reply;
  }

  async pin(key: string): Promise<Pick<RedisSender, 'send'>> {
    const node = await this.#ownerOf(key);
    if (node === undefined) return { send: () => Promise.resolve(this.#notSent()) };
    const pinned = await node.pin(key);
    return { send: async (...command) => this.#judged(await pinned.send(...command)) };
  }

  async primaries(): Promise<readonly RedisSender[]> {
    const primaries = (await this.#ranges()).flatMap(({ nodes }) => nodes.slice(0, 1));
    if (primaries.length === 0) throw this.#noMap();
    return this.#distinct(primaries);
  }

  async servers(): Promise<readonly NamedServer[]> {
    return this.#distinct(await this.announced());
  }

  /** Replicas too, which the map of slots may not have yet or no more. */
  async announced(): Promise<readonly NatEntry[]> {
    const mapped = (await this.#ranges()).flatMap(({ nodes }) => nodes);
    const hostless = mapped.some(({ announced }) => announced.host === noHost);
    const lists = await Promise.all(
      this.#target.endpoints.map(async (reported) => {
        const reply = await this.#at(reported).send('CLUSTER', 'NODES');
        const listed = reply.outcome === 'ok' ? nodesIn(reply.value) : [];
        return listed.map(({ id, host, port }) =>
          this.#node(id, { host: hostless ? noHost : host, port }, reported),
        );
      }),
    );
    // What the map says of a node is for clients, and comes before its address among the nodes.
    const known = new Set(mapped.map(({ id }) => id));
    const all = [...mapped, ...lists.flat().filter(({ id }) => !known.has(id))];
    return [...new Map(all.map((one) => [displayEndpoint(one.announced), one])).values()];
  }

  close(): void {
    for (const link of this.#links.values()) link.close();
  }

  #distinct(nodes: readonly NatEntry[]): readonly ServerLink[] {
    return [...new Set(nodes.map(({ reachable }) => this.#at(reachable)))];
  }

  #node(id: string, announced: Endpoint, reported: Endpoint): ClusterNode {
    return { id, announced, reachable: this.#reached(announced, reported) };
  }

  #reached(announced: Endpoint, reported: Endpoint): Endpoint {
    const reachable = reachableAt(this.#target, announced);
    if (reachable.host !== noHost) return reachable;
    return reachableAt(this.#target, { ...announced, host: reported.host });
  }

  async #sent(
    node: ServerLink | undefined,
    command: Command,
  ): Promise<Reply<{ value: RedisValue }>> {
    return node === undefined ? this.#notSent() : this.#judged(await node.send(...command));
  }

  /** A reply that says that the map is old makes the next request ask for another. */
  #judged<T extends Reply<object>>(reply: T): T {
    if (isElsewhere(reply)) this.#map = undefined;
    return reply;
  }

  async #ownerOf(key: string): Promise<ServerLink | undefined> {
    const slot = calculateSlot(key);
    const ranges = await this.#ranges();
    const [owner] = ranges.find(({ from, to }) => from <= slot && slot <= to)?.nodes ?? [];
    return owner === undefined ? undefined : this.#at(owner.reachable);
  }

  #ranges(): Promise<readonly Range[]> {
    this.#map ??= this.#request().then((ranges) => {
      if (ranges.length === 0) this.#map = undefined;
      return ranges;
    });
    return this.#map;
  }

  /** The map of the node that knows the latest epoch: one that was cut off tells an old one. */
  async #request(): Promise<readonly Range[]> {
    const reported = await Promise.all(
      this.#target.endpoints.map(async (endpoint) => {
        const node = this.#at(endpoint);
        const slots = await node.send('CLUSTER', 'SLOTS');
        const info = await node.send('CLUSTER', 'INFO');
        if (slots.outcome !== 'ok' || info.outcome !== 'ok') return undefined;
        const epoch = /cluster_current_epoch:(\d+)/.exec(String(info.value))?.[1] ?? '0';
        return { epoch: Number(epoch), ranges: this.#toRanges(slots.value, endpoint) };
      }),
    );
    const known = reported.filter((one) => one !== undefined);
    return known.sort((a, b) => b.epoch - a.epoch)[0]?.ranges ?? [];
  }

  #toRanges(value: RedisValue, reported: Endpoint): readonly Range[] {
    return items(value).map((range) => {
      const [from, to, ...nodes] = items(range);
      return {
        from: Number(from),
        to: Number(to),
        nodes: nodes.map((node) => {
          const [host, port, id] = items(node);
          return this.#node(String(id), { host: hostOf(host), port: Number(port) }, reported);
        }),
      };
    });
  }

  #at(endpoint: Endpoint): ServerLink {
    const name = displayEndpoint(endpoint);
    const known = this.#links.get(name);
    if (known !== undefined) return known;
    const made = serverLink({ ...this.#options, target: { ...this.#target, path: '' } }, endpoint);
    this.#links.set(name, made);
    return made;
  }

  #notSent(): Reply<never> {
    return { outcome: 'fail', code: 'connect-failed', detail: this.#noMap().message };
  }

  #noMap(): TargetError {
    return new TargetError(`no node of ${displayTarget(this.#target)} says who serves this slot`, {
      code: 'target-unreachable',
      hint: 'see CLUSTER INFO and CLUSTER NODES on any node',
      definite: true,
    });
  }
}

/** Scripts name their keys after their number, everything else that has one names it first. */
function keyOf([name, ...args]: Command): string {
  return String(name === 'EVAL' ? args[2] : args[0]);
}

/** For one command only: the node does not own the slot yet. */
async function queryOn(node: ServerLink, command: Command): Promise<Reply<{ value: RedisValue }>> {
  const pinned = await node.pin(keyOf(command));
  const asking = await pinned.send('ASKING');
  if (asking.outcome === 'ok') return pinned.send(...command);
  // ASKING itself has no effect, whatever became of it.
  return { outcome: 'fail', code: 'connect-failed', detail: asking.detail ?? asking.code };
}

/** `MOVED 3999 127.0.0.1:6381`, `ASK 3999 127.0.0.1:6381`; the host may be missing. */
function redirection(
  reply: Reply<object>,
): { readonly request: boolean; readonly endpoint: Endpoint } | undefined {
  if (reply.outcome !== 'fail') return undefined;
  const match = /^(MOVED|ASK) \d+ (.*):(\d+)$/.exec(reply.detail ?? '');
  if (match === null) return undefined;
  const [, word, host, port] = match;
  return { request: word === 'ASK', endpoint: { host: hostOf(host), port: Number(port) } };
}

function hostOf(reported: unknown): string {
  return typeof reported === 'string' && reported !== '' ? reported : noHost;
}

/** Lines of `id host:port@bus[,hostname] flags …`; a node may not know its own host. */
function nodesIn(value: RedisValue): readonly (Endpoint & { readonly id: string })[] {
  if (typeof value !== 'string') return [];
  // Line ends arrive escaped, as everything from the server does.
  return value.split('\\n').flatMap((line) => {
    const match = /^(\w+) (.*):(\d+)@\d+\S* (\S+)/.exec(line);
    if (match === null) return [];
    const [, id = '', host, port, flags = ''] = match;
    return /noaddr|handshake/.test(flags) ? [] : [{ id, host: hostOf(host), port: Number(port) }];
  });
}

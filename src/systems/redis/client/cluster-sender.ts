/**
 * Pipelines the backend's commands to the nodes that serve their keys. Commands without a key go to
 * the home node. Reads follow MOVED and ASK. A write is never resent.
 */
import { groupBy } from '../../../base/domain/group-by.ts';
import type { Text } from '../../../base/domain/text.ts';
import type { Cluster } from './cluster.ts';
import type { Command, RedisConnection, RequestOptions, Sender } from './connection.ts';
import { redirection, tolerated } from './errors.ts';
import { asArray } from './replies.ts';
import { totalSubscribers } from './subscriber-counts.ts';
import type { ServerSupport } from './support.ts';
import type { FencepostError } from '../../../base/domain/errors.ts';
import { keyOf } from './hash-slot.ts';

interface Answer {
  readonly node: RedisConnection;
  readonly reply: unknown;
}

export class ClusterSender implements Sender {
  readonly support: ServerSupport;
  readonly #cluster: Cluster;
  readonly #home: RedisConnection;
  readonly #ahead = new Map<Text, string>();
  readonly #failed = new Map<RedisConnection, FencepostError>();

  constructor(cluster: Cluster, home: RedisConnection) {
    this.#cluster = cluster;
    this.#home = home;
    this.support = home.support;
  }

  /** `host:port` of the importing node, if a read of this key was redirected with ASK. */
  aheadAt(key: Text): string | undefined {
    return this.#ahead.get(key);
  }

  async send(command: Command, how: RequestOptions): Promise<unknown> {
    const [answer] = await this.sendAll([command], how);
    if (answer instanceof Error) throw answer;
    return answer;
  }

  async sendAll(commands: readonly Command[], how: RequestOptions): Promise<unknown[]> {
    const answers: unknown[] = new Array<unknown>(commands.length);
    const routed: { index: number; command: Command; node: RedisConnection }[] = [];
    for (const [index, command] of commands.entries()) {
      const node = await this.#nodeFor(command, how).catch(tolerated);
      if (node instanceof Error) answers[index] = node;
      else routed.push({ index, command, node });
    }
    await Promise.all(
      [...groupBy(routed, ({ node }) => node)].map(async ([node, group]) => {
        const sent = group.map(({ command }) => command);
        const replies = await this.#sendTo(node, sent, how);
        await Promise.all(
          group.map(async ({ index, command }, at) => {
            answers[index] = await this.#settle(command, { node, reply: replies[at] }, how);
          }),
        );
      }),
    );
    return answers;
  }

  /** If a node other than the home node fails, only its commands fail, and it is not tried again. */
  async #sendTo(
    node: RedisConnection,
    commands: readonly Command[],
    how: RequestOptions,
  ): Promise<unknown[]> {
    if (node === this.#home) return node.sendAll(commands, how);
    const replies = this.#failed.get(node) ?? (await node.sendAll(commands, how).catch(tolerated));
    if (Array.isArray(replies)) return replies;
    this.#failed.set(node, replies);
    return commands.map(() => replies);
  }

  async #nodeFor(command: Command, how: RequestOptions): Promise<RedisConnection> {
    const key = keyOf(command);
    return key === undefined ? this.#home : this.#cluster.ownerOf(key, how.signal);
  }

  async #settle(command: Command, first: Answer, how: RequestOptions): Promise<unknown> {
    if (isSubscriberCount(command)) return this.#countEverywhere(command, first.reply, how);
    if (how.doing === 'write' || !(first.reply instanceof Error)) return first.reply;
    return this.#cluster.followRedirections(first, redirection, async (node, kind) => {
      if (kind === 'moved') await this.#cluster.refresh(how.signal);
      const key = keyOf(command);
      if (kind === 'ask' && key !== undefined) this.#ahead.set(key, node.endpoint);
      return this.#one(node, kind === 'ask' ? [['ASKING'], command] : [command], how);
    });
  }

  async #one(
    node: RedisConnection,
    commands: readonly Command[],
    how: RequestOptions,
  ): Promise<unknown> {
    return (await this.#sendTo(node, commands, how)).at(-1);
  }

  /** Sums the counts of all nodes, because each counts only its own subscribers. */
  async #countEverywhere(command: Command, own: unknown, how: RequestOptions): Promise<unknown> {
    const { nodes } = await this.#cluster.map(how.signal);
    const others = nodes.map(({ endpoint }) => this.#cluster.at(endpoint));
    const replies = await Promise.all(
      others.filter((node) => node !== this.#home).map((node) => this.#one(node, [command], how)),
    );
    const all = [own, ...replies];
    const failed = all.find((one) => one instanceof Error);
    if (failed !== undefined) return failed;
    const totals = await totalSubscribers(this.#home, all, how);
    return asArray(own, 'PUBSUB NUMSUB').map((item, at) =>
      at % 2 === 0 ? item : totals[(at - 1) / 2],
    );
  }
}

function isSubscriberCount([name, subcommand]: Command): boolean {
  return name === 'PUBSUB' && String(subcommand).endsWith('NUMSUB');
}

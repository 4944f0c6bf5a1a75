/** Has temporary Redis servers report the keys that expire. It changes their configuration. */
import { bytesToText } from '../../../base/domain/text.ts';
import type { ExpiryLog } from '../../../chaos/services/server-data.ts';
import type { KeyTracking } from '../client/connection.ts';
import { tolerated } from '../client/errors.ts';
import type { ServerConnection, TargetConnection } from '../client/outcomes.ts';
import { settingOf } from '../client/setting.ts';

const setting = 'notify-keyspace-events';

/** A server that is down or refuses the setting reports nothing, so all its keys are compared. */
export class RedisExpiryLog implements ExpiryLog {
  readonly #connections: readonly Pick<TargetConnection, 'primaries'>[];
  /** By server. */
  readonly #subscriptions = new Map<string, KeyTracking>();
  readonly #names = new Set<string>();
  #isClosed = false;

  constructor(connections: readonly Pick<TargetConnection, 'primaries'>[]) {
    this.#connections = connections;
  }

  async restart(): Promise<void> {
    await this.#onPrimaries((server) => Promise.all([enableEvents(server), this.#follow(server)]));
    this.#names.clear();
  }

  async read(): Promise<readonly string[]> {
    await this.#onPrimaries((server) => this.#catchUp(server));
    return [...this.#names];
  }

  close(): void {
    this.#isClosed = true;
    for (const subscription of this.#subscriptions.values()) subscription.close();
  }

  async #onPrimaries(action: (server: ServerConnection) => Promise<unknown>): Promise<void> {
    const primaries = await Promise.all(this.#connections.map((one) => one.primaries()));
    await Promise.all(primaries.flat().map(action));
  }

  /** @returns whether it is still subscribed */
  async #catchUp({ name }: ServerConnection): Promise<boolean> {
    const reply = await this.#subscriptions.get(name)?.catchUp().catch(tolerated);
    return reply !== undefined && !(reply instanceof Error);
  }

  async #follow(server: ServerConnection): Promise<void> {
    if (await this.#catchUp(server)) return;
    this.#subscriptions.get(server.name)?.close();
    const subscription = await server
      .trackExpiries((key) => this.#names.add(bytesToText(key)))
      .catch(tolerated);
    if (subscription === undefined || subscription instanceof Error) return;
    this.#subscriptions.set(server.name, subscription);
    if (this.#isClosed) subscription.close();
  }
}

/** Keeps the events that the program has asked for. */
async function enableEvents(server: ServerConnection): Promise<void> {
  const flags = await settingOf(server, setting);
  if (flags === undefined) return;
  if (!flags.includes('E') || !/[xA]/.test(flags))
    await server.send('CONFIG', 'SET', setting, `${flags}Ex`);
}

/** The servers of a copy that work together, as a target and as containers. */
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { InternalError } from '../../../base/domain/errors.ts';
import { urlWithoutPassword, urlWithPassword } from '../../../base/domain/full-url.ts';
import type { NatEntry, Target, TargetKind } from '../../../base/domain/target.ts';
import type { Containers } from './containers.ts';
import { addressesOf, type CopiedServer } from './discovery.ts';
import type { ServerGroup } from './groups.ts';
import type { Partitions } from './partition.ts';

const dockerVerbs = { kill: 'kill', start: 'start', freeze: 'pause', thaw: 'unpause' } as const;

interface Owner {
  readonly containers: Containers;
  readonly partitions: Partitions;
  readonly folder: string;
  /** Replaces the containers and their data, and waits until the servers are ready. */
  replace(): Promise<void>;
}

export class CopiedDeployment implements ServerGroup<CopiedServer> {
  readonly kind: TargetKind;
  readonly servers: ServerGroup<CopiedServer>['servers'];
  /** It stays valid when the servers are restarted or replaced. */
  readonly target: Target;
  /** Changed in place, because a container can come back with another address. */
  readonly natMap: NatEntry[] = [];
  readonly logs: readonly { readonly name: string; readonly file: string }[];
  readonly #owner: Owner;

  constructor({ kind, servers }: ServerGroup<CopiedServer>, owner: Owner) {
    [this.kind, this.servers, this.#owner] = [kind, servers, owner];
    this.logs = servers.map(({ copy: { name } }) => ({
      name,
      file: join(owner.folder, `${name}.log`),
    }));
    const sentinels = servers.filter(({ role }) => role === 'sentinel');
    const writable = servers.filter(({ role }) => role === 'primary' || role === 'node');
    const [entry = servers[0], ...others] = sentinels.length > 0 ? sentinels : writable;
    const [{ target } = entry] = writable;
    const scheme = entry.support.schemes.find((one) => one.kind === kind) ?? target.scheme;
    this.target = {
      ...target,
      scheme,
      kind,
      path: entry.path ?? target.path,
      endpoints: [entry.target.endpoints[0], ...others.map((one) => one.target.endpoints[0])],
      natMap: scheme.options.includes('nat') ? this.natMap : [],
      options: { ...target.options, ...this.#sentinelAccount(entry, target) },
    };
  }

  /** Without the password, and with only the addresses that are announced now. */
  get publicUrl(): string {
    const peers = this.servers.flatMap((one) => one.peers ?? []);
    const sentinels = this.servers
      .filter(({ role }) => role === 'sentinel')
      .map(({ target }) => target.endpoints[0]);
    const natMap = this.target.natMap.filter(
      ({ announced, reachable }) =>
        !sentinels.includes(reachable) && peers.some((peer) => isDeepStrictEqual(peer, announced)),
    );
    return urlWithoutPassword({ ...this.target, natMap });
  }

  /** It holds the password: never print it. */
  get secretUrl(): string {
    return urlWithPassword(this.target);
  }

  /** @returns a file that only this user can read, and that is removed with the copy */
  savePassword({ password, endpoints }: Target = this.target, name = 'password'): string {
    const file = join(this.#owner.folder, `${name}-${endpoints[0].port}`);
    writeFileSync(file, password?.reveal() ?? '', { mode: 0o600 });
    return file;
  }

  async readAddresses(): Promise<void> {
    const states = await this.#owner.containers.inspect(this.servers.map(({ copy }) => copy));
    const current = this.servers.flatMap((server) => addressesOf(server, states));
    // Sentinel goes on announcing the former address of a server.
    const former = this.natMap.filter(
      ({ announced }) => !current.some((one) => isDeepStrictEqual(one.announced, announced)),
    );
    this.natMap.splice(0, Infinity, ...current, ...former);
  }

  /** @throws {TargetError} */
  async act(action: keyof typeof dockerVerbs | 'isolate' | 'rejoin', name: string): Promise<void> {
    const { containers, partitions } = this.#owner;
    const service = this.servers.find(({ copy }) => copy.name === name)?.copy;
    if (service === undefined)
      throw new InternalError(`the copy has no server ${name}`, { code: 'bug' });
    if (action === 'isolate' || action === 'rejoin') return partitions[action](service);
    await containers.run(dockerVerbs[action], service.container);
    if (action === 'start') await this.readAddresses();
  }

  /** Returns to the state of the first start. @throws {TargetError} */
  async renew(): Promise<void> {
    await this.#owner.replace();
    this.natMap.length = 0;
    await this.readAddresses();
  }

  /** Adds the output of the current containers to `logs`. */
  async saveLogs(): Promise<void> {
    const { containers, folder } = this.#owner;
    await Promise.all(
      this.servers.map(async ({ copy }) => {
        appendFileSync(join(folder, `${copy.name}.log`), await containers.log(copy));
      }),
    );
  }

  #sentinelAccount(
    { target, support: { sentinelOptions: names } }: CopiedServer,
    data: Target,
  ): Target['options'] {
    const { username, password } = target;
    const isSame = username === data.username && password?.reveal() === data.password?.reveal();
    if (names === undefined || password === undefined || isSame) return {};
    return {
      [names.passwordFile]: this.savePassword(target, 'sentinel-password'),
      ...(username !== undefined && { [names.user]: username }),
    };
  }
}

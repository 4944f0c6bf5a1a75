/** Stops a test when one of the user's commands tries an address that is not declared. */
import { signalTagged } from '../../base/platform/processes/tagged-processes.ts';
import type { NetworkRoute } from '../../chaos/network/lease.ts';
import { NetworkPool } from '../../chaos/network/pool.ts';
import { proxyVariables } from '../../chaos/network/proxy-variables.ts';
import type { Refusal } from '../../chaos/network/refusals.ts';
import { sniffingRoutes } from '../../chaos/network/sniffing.ts';
import type { Undoing } from '../../chaos/recovery/undoing.ts';
import type { Inconclusive } from '../../chaos/services/inconclusive.ts';
import { endpointOfPattern } from '../../base/domain/server-addresses.ts';
import { fixedAddresses } from '../file/fixed-addresses.ts';
import { inheritedEnv } from '../file/read.ts';
import type { Trust } from './trust.ts';
import { OpenNetworkWatch } from './open-network-watch.ts';
import { RefusedAttempt } from './refused-attempt.ts';
import type { TestbedRequest } from './servers.ts';

/** For both instances, and a step or an invariant beside them. */
const usualNetworks = 3;

export class AddressGuard {
  /** Exactly one of these two is set. */
  readonly networks: NetworkPool | undefined;
  readonly watch: OpenNetworkWatch | undefined;
  /** In detection, they find out what the program speaks at an address that no server has yet. */
  readonly watchRoutes: readonly NetworkRoute[];
  /** Present if the file has an address with TLS. */
  trust: Trust | undefined;
  readonly #request: TestbedRequest;
  readonly #stop = new AbortController();

  constructor(request: TestbedRequest) {
    const { env, file, isIsolated, sniffing } = request;
    const { end } = this;
    const onRefusals = (refusals: readonly [Refusal, ...Refusal[]]): void => {
      end(new RefusedAttempt(refusals, request));
    };
    const rules = { allowed: file.allowAddresses, refused: file.refuseAddresses ?? [], onRefusals };
    this.#request = request;
    this.networks = isIsolated ? new NetworkPool(env, rules) : undefined;
    this.watch = isIsolated ? undefined : new OpenNetworkWatch(request, end);
    this.watchRoutes =
      sniffing === undefined
        ? []
        : sniffingRoutes(sniffing, (refusal) => {
            this.networks?.report([refusal]);
          });
  }

  /** For the environment of each command. */
  get env(): Readonly<Record<string, string>> {
    const { file, env, isIsolated } = this.#request;
    const hosts = [...fixedAddresses(file).values()]
      .flat()
      .map(({ address }) => endpointOfPattern(address).host);
    const allowed = isIsolated ? file.allowAddresses : undefined;
    return {
      ...proxyVariables(inheritedEnv(file, env), allowed, hosts),
      ...this.watch?.decoys,
      ...this.trust?.env,
    };
  }

  /** Its reason is `error`. */
  get signal(): AbortSignal {
    return this.#stop.signal;
  }

  get error(): Inconclusive | undefined {
    return this.signal.reason as Inconclusive | undefined;
  }

  /** Call it before the servers start, so that the networks start beside them. */
  prepare(undoing: Undoing): void {
    undoing.push('the guard of addresses', async () => {
      await this.networks?.close();
      await this.watch?.close();
    });
    this.networks?.prepare(usualNetworks);
  }

  /** Stops the test, and kills its commands. */
  readonly end = (error: Inconclusive): void => {
    if (this.signal.aborted) return;
    this.#stop.abort(error);
    signalTagged(`${this.#request.runId}/`, 'SIGKILL');
  };
}

/** Lets a trial use the server faults of `run`, with their evidence and permission rules. */
import type { DeploymentServers } from '../../chaos/drivers/driver.ts';
import { liveDriver } from '../../chaos/drivers/live.ts';
import { changeLeader } from '../../chaos/server-faults/change-leader.ts';
import type {
  ActiveFault,
  ServerFault,
  ServerFaultContext,
} from '../../chaos/server-faults/fault.ts';
import { permittedMs } from '../../chaos/live/permission.ts';
import { FaultNotApplied, InternalError } from '../../domain/errors.ts';
import { minServers } from '../../domain/run/app-faults.ts';
import type { Target } from '../../domain/target.ts';
import { stringToText } from '../../domain/text.ts';
import { Inconclusive } from '../servers/inconclusive.ts';
import type { PrimaryLoss } from '../servers/services.ts';
import type { ServerFaultName } from '../record/action.ts';
import type { Scene } from './scene.ts';

export class ServerFaults {
  readonly #scene: Scene;
  #loss: PrimaryLoss | undefined;
  #heldReplication: ActiveFault | undefined;

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  /** @throws {Inconclusive} it could not be injected */
  async apply(fault: ServerFaultName): Promise<void> {
    const { labServers } = this.#scene.context.environment;
    if (fault === 'restore-replication') return this.restoreReplication();
    if (fault === 'change-leader') return this.#changeLeader();
    this.#loss ??= await this.#scene.context.environment.lock?.primaryLoss?.();
    if (this.#loss === undefined)
      throw new InternalError('the lock has no primary', { code: 'bug' });
    if (fault === 'lose-primary') await this.#begin(fault, this.#loss.losePrimary, labServers);
    else this.#heldReplication = await this.#begin(fault, this.#loss.holdReplication, labServers);
  }

  /** Idempotent. */
  async restoreReplication(): Promise<void> {
    const held = this.#heldReplication;
    this.#heldReplication = undefined;
    this.#scene.evidence.push(...((await held?.end()) ?? []));
  }

  async #changeLeader(): Promise<void> {
    const servers = this.#scene.context.environment.labServers ?? (await this.#permittedServers());
    try {
      await this.#begin('change-leader', changeLeader, servers);
    } finally {
      await servers?.restore?.();
    }
  }

  /** The operator can withdraw the permission during a test, so it is read before every fault. */
  async #permittedServers(): Promise<DeploymentServers | undefined> {
    const { chaos, permissions, signal, journal } = this.#scene.context;
    const target = this.#target;
    if ((await permittedMs(chaos, target)) === 0) {
      throw new Inconclusive(
        'not-finished',
        'the permission to inject faults into these servers has expired or was revoked',
        'Renew the permission key on the target (docs/scenarios.md).',
      );
    }
    const driver = liveDriver(chaos, target, permissions);
    return (await driver.open(target.kind, minServers, signal, journal)).servers;
  }

  async #begin(
    name: ServerFaultName,
    fault: Pick<ServerFault, 'begin'>,
    servers: DeploymentServers | undefined,
  ): Promise<ActiveFault> {
    const { execution, evidence } = this.#scene;
    try {
      const active = await execution.tracker.suspend(() => fault.begin(this.#contextOf(servers)));
      evidence.push(...active.evidence);
      return active;
    } catch (error) {
      if (!(error instanceof FaultNotApplied)) throw error;
      const message = `the fault ${name} was not injected: ${error.message}`;
      throw new Inconclusive(
        'fault-not-proven',
        message,
        error.hint ?? 'Check that all the lock servers are healthy, and run the test again.',
      );
    }
  }

  get #target(): Target {
    const { lock } = this.#scene.context.environment;
    if (lock === undefined) throw new InternalError('there is no lock service', { code: 'bug' });
    return lock.target;
  }

  #contextOf(servers: DeploymentServers | undefined): ServerFaultContext {
    const scene = this.#scene;
    const { environment, chaos, signal } = scene.context;
    const { store } = environment;
    const originNs = process.hrtime.bigint();
    return {
      target: this.#target,
      servers,
      signal,
      support: chaos.supportOf(this.#target.kind),
      lock: scene.baseline.lockNames[0] ?? '',
      options: {},
      observer: {
        async state(lock) {
          const { contested } = scene;
          const record = contested.find((one) => store.nameOf(one) === lock) ?? contested[0];
          const [entry] = record === undefined ? [] : await store.read(record);
          if (entry === undefined) return { kind: 'absent' };
          // B has not started, and the program's own token must not be stored.
          const owner = stringToText('A');
          return { kind: 'held', owner, fence: undefined, ttlMs: entry.ttlMs, record: lock };
        },
      },
      nowNs: () => process.hrtime.bigint() - originNs,
      withoutPolling: (work) => work(),
      // Lab servers end with the test, and live `servers` journal their own undo actions.
      willDo: () => Promise.resolve(),
    };
  }
}

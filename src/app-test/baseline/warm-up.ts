/** The first run of each instance. It identifies the lock, and loads scripts into the servers' caches. */
import type { InstanceName } from '../../domain/run/app-report.ts';
import type { Endpoint } from '../../domain/target.ts';
import { ConnectionSampler } from '../../platform/processes/connections.ts';
import { hasCrashed, lockNotTaken, requireNone } from './checks.ts';
import type { TestContext } from '../environment/context.ts';
import { Execution, type ProgramModel } from '../engine/execution.ts';
import type { Inconclusive } from '../servers/inconclusive.ts';
import {
  directConnections,
  requireNoBypass,
  requireNoStrayDatabase,
  watchDirectConnections,
} from '../instance/bypass.ts';
import type { Instance } from '../instance/instance.ts';
import { profileOf, type TimingProfile } from '../instance/profile.ts';
import type { Exchange } from '../traffic/trace.ts';
import { watchForService } from '../instance/waiting-service.ts';
import { checkInvariants } from '../engine/invariants.ts';
import { LockDiscovery } from '../lock/discovery.ts';
import type { InstanceGrant, LockScope } from '../lock/grant.ts';

export interface WarmUp {
  readonly instance: Instance;
  readonly scope: LockScope;
  readonly profile: TimingProfile;
  /** Empty if it took no lock that fencepost recognizes. */
  readonly lockNames: readonly string[];
  readonly otherLockNames: readonly string[];
  /** Set if it took none. */
  readonly noLock: Inconclusive | undefined;
  /** The requests that were sent under the lock or, without one, all of its work. */
  readonly section: readonly Exchange[];
}

/** A service that sends this many requests without a release is taken to keep its lock. */
const maxRequests = 5000;

/**
 * @param direct receives the connections that bypass the proxies
 * @throws {Inconclusive}
 */
export async function warmUp(
  context: TestContext,
  name: InstanceName,
  direct: Endpoint[],
): Promise<WarmUp> {
  const { file, environment, onProgress } = context;
  const label = name === 'A' ? 'warm-up' : 'warm-up-b';
  onProgress(`baseline: ${label}`);
  const discovery = new LockDiscovery(environment.store, file.lock.name);
  let choice = { revision: -1, grants: [] as readonly InstanceGrant[] };
  const model: ProgramModel = {
    scope: await discovery.initialScope(),
    profile: undefined,
    choose(grants) {
      const { revision } = execution.tracker;
      if (revision !== choice.revision)
        choice = { revision, grants: discovery.choose(grants).grants };
      return choice.grants;
    },
  };
  const execution: Execution = new Execution(context, model, `baselines/${label}`);
  try {
    await execution.setUp();
    requireNone(await checkInvariants(context, 'before'), 'before the program started');
    const instance = await startWatched(execution, name, direct);
    const { exchanges } = instance.gate.trace;
    const loops = file.app.mode === 'service' && file.app.trigger === undefined;
    const service = watchForService(context, instance);
    const finished = await execution
      .waitFor(async () => {
        await service.poll();
        return (
          execution.completion.isFinished(instance) || (loops && exchanges.length > maxRequests)
        );
      })
      .finally(watchDirectConnections(instance, direct));
    await requireNoBypass([...direct, ...directConnections(instance)], environment);
    requireNoStrayDatabase(direct, context);
    const { scope, grants, otherNames } = discovery.identify(execution.tracker.grants);
    const work = exchanges.filter(({ ordinal }) => ordinal > 0);
    const noLock = grants.length > 0 ? undefined : lockNotTaken(instance, context, otherNames);
    if (noLock !== undefined && (work.length === 0 || hasCrashed(instance)))
      throw service.explain(noLock);
    if (!finished && !loops && instance.triggered === undefined)
      throw service.explain(execution.timedOut(instance));
    const isLocked = ({ arrivedMs }: Exchange): boolean =>
      grants.some(({ fromMs, toMs = Infinity }) => arrivedMs >= fromMs && arrivedMs <= toMs);
    return {
      instance,
      scope,
      profile: profileOf(instance, grants),
      lockNames: discovery.namesOf(grants),
      otherLockNames: otherNames,
      noLock,
      section: noLock === undefined ? work.filter(isLocked) : work,
    };
  } finally {
    await execution.close(discovery.identify(execution.tracker.grants).scope);
  }
}

/** Samples the direct connections of the instance at each new request. */
export async function startWatched(
  execution: Execution,
  name: InstanceName,
  direct: Endpoint[],
  delayMs: (exchange: Exchange) => number = () => 0,
): Promise<Instance> {
  const sampler = new ConnectionSampler();
  const instance: Instance = await execution.start(name, {
    delayMs: (exchange) => {
      if (exchange.ordinal === 1 || exchange.occurrence === 1)
        direct.push(...directConnections(instance, sampler));
      return delayMs(exchange);
    },
  });
  return instance;
}

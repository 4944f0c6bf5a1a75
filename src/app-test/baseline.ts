/** Runs the program without a fault, to find its lock and its pause points. */
import { amount } from '../domain/amount.ts';
import type { AppProblem, InstanceName, PausePoint, Violation } from '../domain/run/app-report.ts';
import { displayEndpoint, type Endpoint } from '../domain/target.ts';
import { requireDetectable } from './at-most-once.ts';
import {
  crashed,
  hasCrashed,
  lockNotTaken,
  missingWork,
  requireDependenciesUsed,
  requireRepeatable,
} from './baseline-checks.ts';
import type { TestContext } from './context.ts';
import { Execution, type ProgramModel } from './execution.ts';
import { Inconclusive } from './inconclusive.ts';
import { directConnections, requireNoBypass, unproxiedDatabase } from './instance/bypass.ts';
import { loopIterations } from './instance/completion.ts';
import type { Instance } from './instance/instance.ts';
import { profileOf, type Profile } from './instance/profile.ts';
import { pointOf, type Exchange } from './instance/trace.ts';
import { checkFinalState, checkInvariants } from './invariants.ts';
import { LockDiscovery } from './lock/discovery.ts';
import { requireEffectivePause } from './pause-check.ts';
import { selectPoints, type PointSelection } from './points.ts';

export interface Baseline extends ProgramModel, PointSelection {
  readonly profile: Profile;
  readonly lockNames: readonly string[];
  /** The first request that took the lock. Only its reply comes under the lock. */
  readonly acquirePoints: readonly PausePoint[];
  /** The first renewal of an etcd lease or a ZooKeeper session. */
  readonly keepalivePoints: readonly PausePoint[];
  /** The requests of A and B when they ran one after the other. */
  readonly faultFree: readonly Exchange[];
  /** Prevents a pass, but trials can still find a violation. */
  readonly problem: AppProblem | undefined;
}

interface WarmUp extends ProgramModel {
  readonly profile: Profile;
  readonly lockNames: readonly string[];
  readonly otherLockNames: readonly string[];
  readonly acquiresUnconditionally: boolean;
  /** The requests that were sent under the lock. */
  readonly section: readonly Exchange[];
}

/** The delay that the slow baseline spreads over the critical section. */
const maxSlowdownMs = 400;
/** A service that sends this many requests without a release is taken to keep its lock. */
const maxWarmUpRequests = 5000;

/** @throws {Inconclusive} */
export function findBaseline(context: TestContext): Promise<Baseline> {
  return new BaselineRuns(context).run();
}

class BaselineRuns {
  readonly #context: TestContext;
  readonly #direct: Endpoint[] = [];

  constructor(context: TestContext) {
    this.#context = context;
  }

  async run(): Promise<Baseline> {
    const { file } = this.#context;
    const warmUp = await this.#warmUpVersions();
    const { scope, profile, section, lockNames } = warmUp;
    const { first, faultFree, violations } = await this.#inSequence(warmUp);
    const slowdownMs = Math.min(maxSlowdownMs, (profile.leaseMs ?? Infinity) / 4);
    const delayMs =
      slowdownMs / Math.max(1, new Set(section.map(({ signature }) => signature)).size);
    // The other name shows whether the content of a request depends on ${instance}.
    const slowName = file.app.b === undefined ? 'B' : 'A';
    const slow = await this.#execute(warmUp, 'slow', (execution) =>
      this.#runAlone(execution, slowName, delayMs),
    );
    const runs = [first, slow].map(({ gate }) => gate.trace.exchanges);
    requireRepeatable(section, runs.flat(), scope);
    requireNone(violations, 'after two instances ran one after the other without a fault');
    for (const { 'at-most-once': spec } of file.invariants) {
      if (spec !== undefined) requireDetectable(spec, faultFree, slow.gate.trace.exchanges);
    }
    const selection = selectPoints(runs);
    await this.#checkPause(warmUp, selection);
    const notCovered = [...this.#limits(warmUp), ...selection.notCovered];
    return {
      ...selection,
      ...replyPoints(first),
      scope,
      profile,
      lockNames,
      faultFree,
      notCovered,
      problem: unproxiedDatabase(this.#direct, this.#context) ?? missingWork(file, first, scope),
    };
  }

  async #checkPause(warmUp: WarmUp, { points, stable }: PointSelection): Promise<void> {
    const point = points.find(({ id }) => stable.has(id)) ?? points[0];
    if (this.#context.file.app.container === undefined || point === undefined) return;
    await this.#execute(warmUp, 'pause-check', (execution) =>
      requireEffectivePause(execution, point, warmUp.profile),
    );
  }

  async #warmUpVersions(): Promise<WarmUp> {
    const a = await this.#warmUp('A', 'warm-up');
    if (this.#context.file.app.b === undefined) return a;
    const b = await this.#warmUp('B', 'warm-up-b');
    if (b.lockNames.some((name) => a.lockNames.includes(name)))
      return { ...a, profile: { ...a.profile, b: b.profile } };
    throw new Inconclusive(
      'no-takeover',
      `program instance A takes the lock ${a.lockNames.join(', ')}, but instance B takes ${b.lockNames.join(', ')}`,
      'The two versions do not exclude each other. Make them use the same lock.',
    );
  }

  /** Identifies the lock. It also loads the program's scripts into the server's cache. */
  async #warmUp(name: InstanceName, label: string): Promise<WarmUp> {
    const { file, environment, onProgress } = this.#context;
    onProgress(`baseline: ${label}`);
    const discovery = new LockDiscovery(environment.lock.store, file.lock.name);
    const execution = new Execution(
      this.#context,
      { scope: await discovery.initialScope(), profile: undefined },
      `baselines/${label}`,
    );
    try {
      await execution.setUp();
      requireNone(await checkInvariants(this.#context, 'before'), 'before the program started');
      const instance = await this.#start(execution, name, 0);
      const { exchanges } = instance.gate.trace;
      const loops = file.app.mode === 'service' && file.app.trigger === undefined;
      const finished = await execution.waitFor(
        () =>
          execution.completion.isFinished(instance) ||
          (loops && exchanges.length > maxWarmUpRequests),
      );
      await requireNoBypass([...this.#direct, ...directConnections(instance)], environment);
      const { scope, grants, otherNames } = discovery.identify(execution.tracker.grants);
      if (grants.length === 0)
        throw lockNotTaken(instance, file, otherNames, environment.lock.store);
      if (!finished && !loops && instance.triggered === undefined)
        throw execution.timedOut(instance);
      requireDependenciesUsed(file, instance);
      return {
        scope,
        profile: profileOf(instance, grants),
        lockNames: discovery.namesOf(grants),
        otherLockNames: otherNames,
        acquiresUnconditionally: grants.some(
          ({ acquiredBy }) => acquiredBy?.request.unconditional === true,
        ),
        section: exchanges.filter(({ arrivedMs }) =>
          grants.some(({ fromMs, toMs = Infinity }) => arrivedMs >= fromMs && arrivedMs <= toMs),
        ),
      };
    } finally {
      await execution.close(discovery.identify(execution.tracker.grants).scope);
    }
  }

  /** A trial runs two instances, so the invariants must hold when two run without a fault. */
  #inSequence(model: ProgramModel): Promise<{
    first: Instance;
    faultFree: readonly Exchange[];
    violations: readonly Violation[];
  }> {
    return this.#execute(model, 'sequence', async (execution) => {
      const first = await this.#runAlone(execution, 'A', 0);
      if (execution.tracker.heldBy('A').length === 0) {
        const second = await this.#start(execution, 'B', 0);
        await execution.finish();
        // A job may exit with an error because it found no work.
        const looked =
          this.#context.file.app.mode === 'job' && second.gate.trace.exchanges.length > 0;
        if (hasCrashed(second) && !looked && execution.tracker.grantsOf('B').length === 0)
          throw crashed(second);
      }
      const faultFree = execution.exchanges;
      const violations = await checkFinalState(this.#context, execution, faultFree);
      return {
        first,
        faultFree,
        violations: [...violations, ...(await checkInvariants(this.#context, 'during'))],
      };
    });
  }

  async #execute<T>(
    model: ProgramModel,
    name: string,
    work: (execution: Execution) => Promise<T>,
  ): Promise<T> {
    this.#context.onProgress(`baseline: ${name}`);
    const execution = new Execution(this.#context, model, `baselines/${name}`);
    try {
      await execution.setUp();
      return await work(execution);
    } finally {
      await execution.close(model.scope);
    }
  }

  async #runAlone(execution: Execution, name: InstanceName, delayMs: number): Promise<Instance> {
    const instance = await this.#start(execution, name, delayMs);
    await execution.finish();
    await requireNoBypass(this.#direct, this.#context.environment);
    if (execution.tracker.grantsOf(name).length > 0) return instance;
    if (hasCrashed(instance)) throw crashed(instance);
    throw new Inconclusive(
      'state-not-reset',
      `the program took the lock in its first run, but not in a later one (${instance.summary})`,
      'Make "setup" restore all the data that the program changes.',
    );
  }

  async #start(execution: Execution, name: InstanceName, delayMs: number): Promise<Instance> {
    const instance: Instance = await execution.start(name, {
      onPoint: () => {
        this.#direct.push(...directConnections(instance));
        return delayMs;
      },
    });
    return instance;
  }

  *#limits({ profile, otherLockNames, acquiresUnconditionally }: WarmUp): Iterable<string> {
    const { app, invariants } = this.#context.file;
    if (invariants.length === 0)
      yield 'No business invariant is declared. Only the lock was checked.';
    if (otherLockNames.length > 0)
      yield `These locks were not tested: ${otherLockNames.join(', ')}. To test one of them, set lock.name.`;
    if (acquiresUnconditionally)
      yield 'The lock is written without NX, so two instances can take it at once. That race was not tested.';
    const direct = [...new Set(this.#direct.map(displayEndpoint))].slice(0, 5);
    if (direct.length > 0)
      yield `The program also connects to ${direct.join(', ')}, without a proxy. To inject faults at those requests, declare the server under "dependencies".`;
    if (app.b !== undefined)
      yield 'Faults were injected only into instance A. To test the other version, swap app and app.b in the application file.';
    if (app.container !== undefined)
      yield 'Connections from the container that bypass the proxies cannot be detected.';
    if (app.mode === 'job') return;
    if (profile.loopStart !== undefined)
      yield `The service never releases its lock, so fencepost stopped it after ${loopIterations} iterations of its loop.`;
    else if (profile.releases.length === 0)
      yield 'The service did not release its lock within app.timeout. Later requests were not seen.';
    else if (app.trigger === undefined)
      yield `fencepost stopped the service after ${amount(app.rounds, 'critical section')} (app.rounds).`;
  }
}

function replyPoints({
  gate: { trace, keepalive },
}: Instance): Pick<Baseline, 'acquirePoints' | 'keepalivePoints'> {
  const acquire = trace.exchanges.find(({ lockEffect }) => lockEffect === 'acquire');
  return {
    acquirePoints: acquire === undefined ? [] : [pointOf(acquire)],
    keepalivePoints: keepalive === undefined ? [] : [pointOf(keepalive)],
  };
}

function requireNone([violation]: readonly Violation[], situation: string): void {
  if (violation === undefined) return;
  const rows = violation.rows?.[0] === undefined ? '' : ` (${JSON.stringify(violation.rows[0])})`;
  throw new Inconclusive(
    'baseline-violation',
    `${violation.invariant} is violated ${situation}: ${violation.detail}${rows}`,
    'Correct the invariant, the setup or the program.',
  );
}

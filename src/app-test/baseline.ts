/** Runs the program without a fault, to find its lock and its points. */
import { amount } from '../domain/amount.ts';
import type { AppProblem, InstanceName, PausePoint, Violation } from '../domain/run/app-report.ts';
import { displayEndpoint, type Endpoint } from '../domain/target.ts';
import { requireDetectable } from './at-most-once.ts';
import {
  crashed,
  hasCrashed,
  missingWork,
  requireDependenciesUsed,
  requireNone,
  requireRepeatable,
} from './baseline-checks.ts';
import type { TestContext } from './context.ts';
import { loopIterations } from './engine/completion.ts';
import { Execution, type ProgramModel } from './engine/execution.ts';
import type { FaultSelection } from './fault-selection.ts';
import { Inconclusive } from './inconclusive.ts';
import {
  requireNoBypass,
  requireNoStrayDatabase,
  unproxiedDatabase,
  watchDirectConnections,
} from './instance/bypass.ts';
import type { Instance } from './instance/instance.ts';
import { profileFor, type Profile } from './instance/profile.ts';
import { anyPointOf, pointOf, signatureOf, type Exchange } from './instance/trace.ts';
import { emptyTransactions } from './instance/transactions.ts';
import { checkFinalState, checkInvariants } from './invariants.ts';
import { joinScopes } from './lock/no-locks.ts';
import type { LockScope } from './lock/tracker.ts';
import { missingLock } from './missing-lock.ts';
import { outsideDatabases } from './outside-databases.ts';
import { requireEffectivePause } from './pause-check.ts';
import { selectPoints } from './points.ts';
import { strategies } from './strategies/registry.ts';
import type { ProgramFacts } from './strategies/strategy.ts';
import { startWatched, warmUp, type WarmUp } from './warm-up.ts';

export interface Baseline extends ProgramFacts, Pick<FaultSelection, 'faults' | 'skippedFaults'> {
  readonly scope: LockScope;
  /** Session setup under the lock. It is tested only if `--only` names it. */
  readonly setupPoints: readonly PausePoint[];
  /** Reads that follow a timer: their descriptions, by signature. */
  readonly background: ReadonlyMap<string, string>;
  /** The requests of A and B when they ran one after the other. */
  readonly faultFree: readonly Exchange[];
  /** Those of A's work, before B started. */
  readonly work: readonly Exchange[];
  readonly notCovered: readonly string[];
  /** They prevent a pass, but trials can still find a violation. */
  readonly problems: readonly AppProblem[];
}

type Model = ProgramModel & { readonly profile: Profile };
type Points = Pick<Baseline, 'points' | 'anyPoints' | 'stable' | 'setupPoints' | 'background'>;

interface Sequence {
  /** The requests of the first instance, before the second started. */
  readonly first: readonly Exchange[];
  readonly instance: Instance;
  readonly faultFree: readonly Exchange[];
  readonly violations: readonly Violation[];
}

/** The delay that the slow baseline spreads over the critical section. */
const maxSlowdownMs = 400;

/** @throws {Inconclusive} */
export function findBaseline(context: TestContext, selection: FaultSelection): Promise<Baseline> {
  return new BaselineRuns(context).run(selection);
}

class BaselineRuns {
  readonly #context: TestContext;
  readonly #direct: Endpoint[] = [];

  constructor(context: TestContext) {
    this.#context = context;
  }

  async run(selection: FaultSelection): Promise<Baseline> {
    const { file } = this.#context;
    const a = await warmUp(this.#context, 'A', this.#direct);
    const b = file.app.b && (await warmUp(this.#context, 'B', this.#direct));
    const both = b === undefined ? [a] : [a, b];
    const { faults, skippedFaults, problem } = missingLock(this.#context, selection, a, b ?? a);
    requireDependenciesUsed(file, a.instance, b?.instance);
    const scope = joinScopes(both.map((one) => one.scope));
    const model = { scope, profile: { ...a.profile, ...(b && { b: b.profile }) } };
    const { first, instance, faultFree, violations } = await this.#inSequence(model, 'A');
    const slow = await this.#slowRun(model, a.section);
    requireRepeatable(a.section, [...first, ...slow], scope);
    requireNone(violations, 'after two instances ran one after the other without a fault');
    for (const { 'at-most-once': spec } of file.invariants) {
      if (spec !== undefined) requireDetectable(spec, faultFree, slow);
    }
    // Otherwise an invariant that depends on the order would look like a race.
    if (b !== undefined && faults.includes('overlap'))
      requireNone(
        (await this.#inSequence(model, 'B', faultFree)).violations,
        'after B ran before A',
      );
    const { notCovered, ...points } = pointsOf([first, slow]);
    if (faults.includes('pause')) await this.#checkPause(model, points);
    const lockNames = [...new Set(both.flatMap((one) => one.lockNames))];
    const needsLock = faults.some((fault) => strategies[fault].needsLock);
    return {
      ...{ faults, skippedFaults, faultFree },
      ...model,
      ...points,
      ...replyPoints(first, instance),
      ...this.#facts(),
      lockNames,
      work: workOf(first),
      notCovered: [...this.#limits(a, both), ...notCovered],
      problems: [
        unproxiedDatabase(this.#direct, this.#context),
        problem ??
          missingWork(file, faultFree, instance, {
            scope,
            needsLock,
            hasLock: lockNames.length > 0,
          }),
      ].filter((one) => one !== undefined),
    };
  }

  #facts(): Pick<Baseline, 'kind' | 'canShareProcess' | 'timeoutMs'> {
    const { mode, trigger, b, timeout } = this.#context.file.app;
    const isSameProgram = b?.command === undefined && Object.keys(b?.env ?? {}).length === 0;
    return {
      kind: mode === 'job' ? 'job' : trigger === undefined ? 'looping' : 'triggered',
      canShareProcess: trigger !== undefined && isSameProgram,
      timeoutMs: timeout,
    };
  }

  async #checkPause(model: Model, { points, stable }: Points): Promise<void> {
    const point = points.find((one) => stable.includes(one)) ?? points[0];
    if (this.#context.file.app.container === undefined || point === undefined) return;
    await this.#execute(model, 'pause-check', (execution) =>
      requireEffectivePause(execution, point, model.profile),
    );
  }

  /** A trial runs two instances, so the invariants must hold when two run without a fault. */
  #inSequence(model: Model, name: InstanceName, usual?: readonly Exchange[]): Promise<Sequence> {
    return this.#execute(model, name === 'A' ? 'sequence' : 'sequence-b', async (execution) => {
      const instance = await this.#runAlone(execution, model, name);
      const first = [...instance.gate.trace.exchanges];
      const other = name === 'A' ? 'B' : 'A';
      if (execution.tracker.heldBy(name).length === 0) {
        const second = await startWatched(execution, other, this.#direct);
        await execution.finish();
        // A job may exit with an error because it found no work.
        const looked =
          this.#context.file.app.mode === 'job' && second.gate.trace.exchanges.length > 0;
        if (hasCrashed(second) && !looked && execution.tracker.grantsOf(other).length === 0)
          throw crashed(second);
      }
      const faultFree = execution.exchanges;
      const after = await checkFinalState(this.#context, execution, usual ?? faultFree);
      const during = await checkInvariants(this.#context, 'during');
      return { first, instance, faultFree, violations: [...after, ...during] };
    });
  }

  /** Delays the requests of the critical section, so that timers send more than in the other run. */
  async #slowRun(model: Model, section: readonly Exchange[]): Promise<readonly Exchange[]> {
    const { leaseMs = Infinity, acquires } = model.profile;
    const signatures = new Set(section.map(({ signature }) => signature));
    const delayMs = Math.min(maxSlowdownMs, leaseMs / 4) / Math.max(1, signatures.size);
    const delayOf = ({ occurrence, ordinal }: Exchange): number =>
      (acquires.length > 0 ? occurrence : ordinal) === 1 ? delayMs : 0;
    // The other name shows whether the content of a request depends on ${instance}.
    const name = this.#context.file.app.b === undefined ? 'B' : 'A';
    const { gate } = await this.#execute(model, 'slow', (execution) =>
      this.#runAlone(execution, model, name, delayOf),
    );
    return gate.trace.exchanges;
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

  async #runAlone(
    execution: Execution,
    { profile }: Model,
    name: InstanceName,
    delayMs?: (exchange: Exchange) => number,
  ): Promise<Instance> {
    const instance = await startWatched(execution, name, this.#direct, delayMs);
    const { file, env, environment } = this.#context;
    // The warm-up may have missed a brief connection.
    const mayStray = outsideDatabases(file, env).length > 0;
    await execution
      .finish()
      .finally(mayStray ? watchDirectConnections(instance, this.#direct) : null);
    await requireNoBypass(this.#direct, environment);
    requireNoStrayDatabase(this.#direct, this.#context);
    if (execution.tracker.grantsOf(name).length > 0) return instance;
    if (hasCrashed(instance)) throw crashed(instance);
    if (!profileFor(profile, name).takesLock) return instance;
    throw new Inconclusive(
      'state-not-reset',
      `the program took the lock in its first run, but not in a later one (${instance.summary})`,
      'Make "setup" restore all the data that the program changes.',
    );
  }

  *#limits(a: WarmUp, both: readonly WarmUp[]): Iterable<string> {
    const { app, invariants } = this.#context.file;
    const tested = both.flatMap(({ lockNames }) => lockNames);
    const others = a.otherLockNames.filter((name) => !tested.includes(name));
    if (invariants.length === 0)
      yield 'No business invariant is declared. Only the lock was checked.';
    if (tested.length === 0)
      yield 'No lock was recognized, so leases and the ownership of locks were not checked.';
    if (others.length > 0)
      yield `These locks were not tested: ${others.join(', ')}. To test one of them, set lock.name.`;
    const direct = [...new Set(this.#direct.map(displayEndpoint))].slice(0, 5);
    if (direct.length > 0)
      yield `The program also connects to ${direct.join(', ')}, without a proxy. To inject faults at those requests, declare the server under "dependencies".`;
    if (app.b !== undefined)
      yield 'Faults were injected only into instance A. To test the other version, swap app and app.b in the application file.';
    if (app.container !== undefined)
      yield 'Connections from the container that bypass the proxies cannot be detected.';
    if (app.mode === 'service') yield* serviceLimits(a.profile, app);
  }
}

function* serviceLimits(
  { loopStart, keepsLock, takesLock }: Profile,
  { trigger, rounds }: TestContext['file']['app'],
): Iterable<string> {
  if (loopStart !== undefined)
    yield `The service never releases a lock, so fencepost stopped it after ${loopIterations} iterations of its loop.`;
  else if (keepsLock)
    yield 'The service did not release its lock within app.timeout. Later requests were not seen.';
  else if (trigger === undefined && takesLock)
    yield `fencepost stopped the service after ${amount(rounds, 'critical section')} (app.rounds).`;
}

function workOf(run: readonly Exchange[]): readonly Exchange[] {
  const empty = emptyTransactions(run);
  return run.filter((one) => one.ordinal > 0 && !empty.has(one));
}

function pointsOf(runs: readonly (readonly Exchange[])[]): Points & Pick<Baseline, 'notCovered'> {
  const underLock = selectPoints(runs.map((run) => run.map(pointOf)));
  const anywhere = selectPoints(runs.map((run) => run.map(anyPointOf)));
  const work = new Set(
    runs.flat().flatMap(({ ordinal, signature }) => (ordinal > 0 ? signature : [])),
  );
  const workIds = new Set(runs.flatMap(workOf).map((one) => anyPointOf(one).id));
  const background = new Map([...underLock.background, ...anywhere.background]);
  return {
    points: underLock.points.filter((point) => work.has(signatureOf(point))),
    setupPoints: underLock.points.filter((point) => !work.has(signatureOf(point))),
    anyPoints: anywhere.points.filter(
      (point) => workIds.has(point.id) && !underLock.background.has(signatureOf(point)),
    ),
    stable: [...underLock.stable, ...anywhere.stable],
    background,
    notCovered: [...new Map([...anywhere.skipped, ...underLock.skipped]).values()],
  };
}

function replyPoints(
  exchanges: readonly Exchange[],
  { gate: { keepalive } }: Instance,
): Pick<Baseline, 'acquirePoints' | 'keepalivePoints'> {
  const acquire = exchanges.find(({ lockEffect }) => lockEffect === 'acquire');
  return {
    acquirePoints: acquire === undefined ? [] : [pointOf(acquire)],
    keepalivePoints: keepalive === undefined ? [] : [pointOf(keepalive)],
  };
}

/** Finds out what a service with a trigger sends on its own. */
import type { TestContext } from '../environment/context.ts';
import { drainMs, idleMs } from '../environment/timing.ts';
import { profileOf, type TimingProfile } from '../instance/profile.ts';
import { housekeepingIn, withoutWork, type TriggeredRun } from '../traffic/housekeeping.ts';
import { findsWork, isNovel, type Exchange, type Housekeeping } from '../traffic/trace.ts';
import { isTransactionControl } from '../traffic/transactions.ts';
import type { LockScope } from '../lock/grant.ts';
import { executeBaseline } from './further-runs.ts';
import type { WarmUp } from './warm-up.ts';

export interface Background {
  /** The requests of a run without a trigger. Empty if none was needed. */
  readonly untriggered: readonly Exchange[];
  readonly housekeeping: Housekeeping | undefined;
  /** The signatures that were repeated without a trigger. */
  readonly recurring: ReadonlySet<string>;
}

export function triggeredRun({ gate, triggered }: WarmUp['instance']): TriggeredRun {
  return { exchanges: [...gate.trace.exchanges], answeredMs: triggered?.atMs ?? Infinity };
}

/** Runs the service without a trigger, if its start-up does not explain what it sent after its answer. @throws {Inconclusive} */
export async function findBackground(
  context: TestContext,
  { instance, profile, startup }: WarmUp,
  scope: LockScope,
): Promise<Background> {
  if (context.file.app.trigger === undefined)
    return { untriggered: [], housekeeping: undefined, recurring: new Set() };
  const { exchanges, answeredMs } = triggeredRun(instance);
  const late = exchanges.filter(
    (one) => one.arrivedMs > answeredMs && one.ordinal > 0 && !isTransactionControl(one),
  );
  const atStartup = housekeepingIn(startup);
  const unexplained = new Set(
    late.map(({ signature }) => signature).filter((signature) => !atStartup.has(signature)),
  );
  // Until a blocking read has timed out, each of its replies looks like a task.
  const blocking = late.filter(({ request, reply }) => request.blocking === true && reply);
  // A timer must have as long to fire as it had in the first run.
  const lastMs = Math.max(
    0,
    ...exchanges
      .filter((one) => isNovel(one) && unexplained.has(one.signature))
      .map(({ arrivedMs }) => arrivedMs - instance.startedMs),
  );
  const untriggered =
    unexplained.size === 0
      ? []
      : await executeBaseline(
          context,
          { scope, profile },
          { name: 'idle', processes: [] },
          async (execution) => {
            const { gate, startedMs } = await execution.start('A', { untriggered: true });
            await execution.waitFor(() => {
              const known = housekeepingIn(gate.trace.exchanges);
              const fromMs = Math.max(gate.trace.progressMs, startedMs + profile.startupMs);
              return (
                ([...unexplained].every((signature) => known.has(signature)) &&
                  blocking.every(({ signature }) => known.get(signature)?.size)) ||
                performance.now() > Math.max(fromMs + idleMs, startedMs + lastMs + drainMs)
              );
            });
            return gate.trace.exchanges;
          },
        );
  const repeated = [
    ...untriggered.filter(({ repetition }) => repetition > 1),
    ...late.filter(({ repetition }) => repetition > 1),
  ];
  return {
    untriggered,
    housekeeping: new Map([...atStartup, ...housekeepingIn(untriggered)]),
    recurring: new Set(repeated.map(({ signature }) => signature)),
  };
}

/** @param runs of this instance. Each further one tells more housekeeping from work. */
export function profileWith(
  { untriggered, housekeeping: possible, recurring }: Background,
  { instance, grants, profile: first }: WarmUp,
  runs?: readonly TriggeredRun[],
): TimingProfile {
  if (possible === undefined) return first;
  const own = triggeredRun(instance);
  const housekeeping = runs
    ? withoutWork(possible, recurring, [own, ...runs], untriggered)
    : possible;
  const profile = profileOf(instance, grants, housekeeping);
  const polls = profile.takesLock
    ? untriggered.some(({ repetition, request }) => repetition > 1 || request.blocking)
    : own.exchanges.some((one) => findsWork(one, housekeeping));
  return { ...profile, consumesQueue: polls && !profile.triggerWaits };
}

/** Turns what a test would guess into keys of the file: the lock, the unit of work, and what `serial` leaves out. */
import { maskName } from '../../chaos/proxy/mask.ts';
import type { Baseline } from '../baseline/baseline.ts';
import { baselineRun, type SerialModel } from '../baseline/serial-sequences.ts';
import { leaveOutIncidental, tickCyclesOf } from '../engine/incidental-writes.ts';
import type { LockModel } from '../engine/lock-model.ts';
import type { IncidentalReason } from '../instance/cycle.ts';
import type { TimingProfile } from '../instance/profile.ts';
import type { SerialRule } from '../record/result.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { firstDrainMs, tickWatchMs } from '../testbed/timing.ts';
import type { AppFileDraft } from './draft.ts';
import type { ProbeResult } from './probe.ts';
import { roundedPeriodMs } from './timer.ts';

const tokenReason = 'Probably a fencing token, whose value depends on how often the lock was taken';
const startupReason = 'Only the start-up uses it';
const comments = new Map<IncidentalReason, string>([
  ['every-tick', 'Every tick changes it in the same way, also when no work is left'],
  ['refused-tick', 'Only a tick that finds the lock busy writes it'],
]);

/** The parts that may be an ID become wildcards, and so does whatever a glob would have to escape. */
export function lockGlobs(names: readonly string[]): readonly string[] {
  return [...new Set(names.map((name) => maskName(name.replaceAll(/\\x..|\\.|[?[]/g, '*'))))];
}

export function withProbedKeys(draft: AppFileDraft, seen: ProbeResult): AppFileDraft {
  return {
    ...draft,
    lockNames: draft.lockNames ?? lockGlobs(seen.sureNames),
    ignore: new Map(seen.tokens.map((name) => [name, tokenReason])),
  };
}

/** The baselines know more than the probe: the lock of a task, and the jobs of a timer. */
export function withStudiedKeys(
  draft: AppFileDraft,
  seen: ProbeResult,
  { scope, lockNames, profile, serialRuns }: LockModel & Partial<SerialModel>,
): AppFileDraft {
  const isUnprompted = draft.mode === 'service' && Object.keys(draft.operations).length === 0;
  const incidental = tickCyclesOf(profile).flatMap((cycle) =>
    [...comments].flatMap(([reason, comment]) =>
      [...(cycle.incidental.get(reason) ?? [])].map((name) => [name, comment] as const),
    ),
  );
  const ofStartup = (profile.startupData ?? []).map((name) => [name, startupReason] as const);
  const [rule] = serialRuns?.basis.reference.baseline.serial ?? [];
  const found = rule === undefined ? seen.tokens : tokensOf(rule);
  const tokens = lockNames.length === 0 ? [] : found.map((name) => [name, tokenReason] as const);
  return {
    ...draft,
    lockNames: scope.guessed === true ? [] : lockGlobs(lockNames),
    unit: isUnprompted ? (profile.cycle?.kind ?? 'term') : undefined,
    periodMs: periodOf(profile, seen),
    ignore: new Map([...tokens, ...incidental, ...ofStartup]),
  };
}

function tokensOf({ tokens = [], provenTokens = [] }: SerialRule): readonly string[] {
  return [...tokens, ...provenTokens];
}

function periodOf(profile: TimingProfile, seen: ProbeResult): number | undefined {
  const periodMs = rarestJobMs(profile, seen) ?? Infinity;
  return periodMs > tickWatchMs ? undefined : roundedPeriodMs(periodMs);
}

function rarestJobMs(
  { cycle, routine, keepsLock }: TimingProfile,
  seen: ProbeResult,
): number | undefined {
  if (cycle === undefined) return keepsLock ? routine?.rarestMs : undefined;
  // Work that takes several ticks may pause for longer than a period, so the test must watch it in full.
  if (cycle.kind !== 'tick' || (cycle.plan?.workRounds ?? 1) > 1) return undefined;
  return cycle.plan?.periodMs ?? seen.periodMs;
}

/** Lets B tick while A holds the lock, which adds what B then writes to the profile. @throws {Inconclusive} */
export async function observeRefusedTick(testbed: Testbed, baseline: Baseline): Promise<void> {
  const [cycle] = tickCyclesOf(baseline.profile);
  const point = baseline.points[0];
  if (cycle === undefined || point === undefined) return;
  await baselineRun(testbed, baseline, 'refused').run(['A', 'B'], async (executor) => {
    const b = await executor.start('B', { untriggered: true });
    await executor.untilReady(b);
    const a = await executor.start('A', { breakpoint: { point, at: 'request' } });
    await executor.waitFor(() => a.valve.isHolding || executor.completion.isFinished(a));
    b.allowTrigger();
    await executor.waitFor(() => !b.valve.trace.startingUp || b.program.closed);
    await executor.waitFor(() => b.program.closed, firstDrainMs);
    leaveOutIncidental(executor, baseline);
  });
}

/** Recognizes a process that has kept state from an earlier run: it does not send what a new one sends. */
import type { InstanceName } from '../../domain/run/app-report.ts';
import type { Baseline } from '../baseline/baseline.ts';
import type { Scene } from '../engine/scene.ts';
import { anyPointOf, type Exchange } from '../traffic/trace.ts';
import { workOf } from '../baseline/points.ts';

type Usual = Pick<Baseline, 'aloneRuns' | 'background' | 'idle' | 'profile'>;

/** Without the requests of timers. */
function stepsOf(
  exchanges: readonly Exchange[],
  { background, idle, profile }: Usual,
): readonly Exchange[] {
  return workOf(exchanges).filter(
    ({ signature, lockEffect }) =>
      lockEffect !== 'renew' &&
      !background.has(signature) &&
      !idle.has(signature) &&
      !profile.renewals.includes(signature),
  );
}

/** The distinct requests and replies of a run. Runs with the same path are taken to leave the same state. */
export function codePathOf(exchanges: readonly Exchange[], usual: Usual): string {
  const steps = stepsOf(exchanges, usual).map(
    ({ signature, reply }) => `${signature} ${reply?.text ?? ''}`,
  );
  return [...new Set(steps)].sort().join('\n');
}

/**
 * Whether a process that ran alone sent everything that a new one always sends, and nothing else.
 * @param isPrefix it was stopped at its last request
 */
export function behavesAsNew(
  name: InstanceName,
  exchanges: readonly Exchange[],
  usual: Usual,
  isPrefix = false,
): boolean {
  const idsOf = (run: readonly Exchange[]): readonly string[] =>
    stepsOf(run, usual).map(
      (one) => `${anyPointOf(one).id} ${isPrefix ? '' : (one.reply?.text ?? '')}`,
    );
  const runs = usual.aloneRuns[name].map(idsOf);
  const [first = [], ...others] = runs;
  const sent = idsOf(exchanges);
  const [all, actual, otherRuns] = [
    new Set(runs.flat()),
    new Set(sent),
    others.map((run) => new Set(run)),
  ];
  const expected = isPrefix ? first.slice(0, first.indexOf(sent.at(-1) ?? '') + 1) : first;
  return (
    sent.every((id) => all.has(id)) &&
    expected.every((id) => actual.has(id) || otherRuns.some((run) => !run.has(id)))
  );
}

/** Whether A left the path of the baseline before its first hold, or a process worked before its trigger. */
export function hasKeptState({ execution, events }: Scene, baseline: Baseline): boolean {
  const reused = execution.instances.filter(({ isReused }) => isReused);
  if (reused.length === 0) return false;
  const writes = new Set(
    baseline.work.flatMap(({ signature, request }) =>
      request.effect === 'write' && !request.transactional ? signature : [],
    ),
  );
  const isLate = ({ signature, ordinal, original, reply, occurrence }: Exchange): boolean =>
    ordinal === 0 &&
    occurrence === 0 &&
    !original &&
    reply?.status === 'accepted' &&
    writes.has(signature) &&
    !baseline.idle.has(signature);
  if (reused.some(({ gate }) => gate.trace.exchanges.some(isLate))) return true;
  const [a] = execution.instances;
  if (a?.isReused !== true) return false;
  if (a.gate.hold === undefined) return !behavesAsNew('A', a.gate.trace.exchanges, baseline, true);
  const untilMs = Math.min(a.gate.hold.fromMs, events[0]?.atMs ?? Infinity);
  const before = a.gate.trace.exchanges.filter(({ arrivedMs }) => arrivedMs <= untilMs);
  return !behavesAsNew('A', before, baseline, true);
}

/** Builds a human-readable timeline with one line per step. Pure. */
import type { FaultReport, StepReport, TimelineEntry } from '../../chaos/model/run-report.ts';

export function timelineOf(
  steps: readonly StepReport[],
  faults: readonly FaultReport[],
): readonly TimelineEntry[] {
  return steps
    .filter(({ status }) => status !== 'not-reached')
    .map((step) =>
      entryOf(
        step,
        faults.find(({ id }) => id === step.id),
      ),
    );
}

function entryOf(step: StepReport, fault: FaultReport | undefined): TimelineEntry {
  const atMs = step.atMs ?? 0;
  if (step.status !== 'done') return { atMs, text: step.text, result: step.note, tone: 'bad' };
  if (fault === undefined) {
    const refused = /^(stale|not-owner|busy|token|fence-fault|wrong-state)/.test(step.note);
    return { atMs, text: step.text, result: step.note, tone: refused ? 'refused' : 'plain' };
  }
  const lastedMs =
    fault.isolation?.lastedMs ?? (fault.endedAtMs ?? fault.beganAtMs) - fault.beganAtMs;
  const lasted = lastedMs >= 50 ? `, ${(lastedMs / 1000).toFixed(1)} s` : '';
  // A fault that waits for a trigger has no evidence when it begins.
  const shown = step.note === '' ? fault.evidence.map(({ fact }) => fact).join(', ') : step.note;
  return { atMs, text: step.text, result: shown + lasted, tone: 'fault' };
}

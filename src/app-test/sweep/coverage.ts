/** What a test did not cover. */
import { shortRequest } from '../../domain/run/short-request.ts';
import { amount } from '../../domain/amount.ts';
import { channelText, placeText, trialId, type TrialReport } from '../../domain/run/app-report.ts';
import type { Baseline } from '../baseline/baseline.ts';
import { heldConnection } from '../record/trial.ts';
import { labelOf, signatureOf } from '../traffic/trace.ts';
import type { SweepOptions } from './sweep.ts';

export function coverageGaps(
  baseline: Baseline,
  trials: readonly TrialReport[],
  { only, shard }: SweepOptions,
  skipped: readonly string[],
): readonly string[] {
  const isPartial = only !== undefined || shard !== undefined || trials.length === 0;
  return [
    ...baseline.notCovered,
    ...untested(trials),
    ...queuedRequests(trials),
    ...(isPartial ? [] : unreachedWrites(baseline, trials, skipped)),
  ];
}

function untested(trials: readonly TrialReport[]): readonly string[] {
  const pairs = trials.filter(({ pair, note }) => pair !== undefined && note !== undefined);
  return [
    ...trials.flatMap((trial) =>
      trial.pair === undefined && trial.note !== undefined
        ? `${trial.fault}, ${channelText(trial.point)} ${placeText(trial)}: ${trial.note}.`
        : [],
    ),
    ...[...new Set(pairs.map(({ note }) => note ?? ''))].map(
      (note) => `${amount(pairs.filter((one) => one.note === note).length, 'pair')}: ${note}.`,
    ),
  ];
}

function queuedRequests(trials: readonly TrialReport[]): readonly string[] {
  const { length } = trials.filter(({ blocked }) => blocked === heldConnection);
  if (length === 0) return [];
  return [
    `${amount(length, 'trial')} in one process: B used the connection on which A was held, so it could not overtake A.`,
  ];
}

/** Those that have a trial of their own are reported with it. */
function unreachedWrites(
  { work, anyPoints, idle, operations }: Baseline,
  trials: readonly TrialReport[],
  skipped: readonly string[],
): readonly string[] {
  const covered = anyPoints.filter((point) =>
    skipped.includes(trialId({ fault: 'overlap', point, operations })),
  );
  const tried = new Set([...trials.map(({ point }) => point), ...covered].map(signatureOf));
  const writes = work.filter(
    ({ request, signature }) =>
      request.effect === 'write' &&
      request.sql?.isPrivate !== true &&
      !tried.has(signature) &&
      !idle.has(signature),
  );
  return [...new Set(writes.map((one) => `${labelOf(one)} ${shortRequest(one.request.text)}`))].map(
    (write) => `No trial held or interrupted this write: ${write}.`,
  );
}

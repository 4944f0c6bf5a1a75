/** What a test did not cover. */
import { shortRequest } from '../../chaos/model/short-request.ts';
import { amount } from '../../base/domain/amount.ts';
import type { TrialReport, TrialSpec } from '../../chaos/model/app-report.ts';
import { channelText, placeText, plannedId, trialId } from '../../chaos/model/trial-names.ts';
import { gapsOfKind, type TestGap } from '../../chaos/model/test-gaps.ts';
import type { Baseline } from '../baseline/baseline.ts';
import { maxSimilarNotes } from '../baseline/points.ts';
import { untestedLockNotes } from '../engine/incidental-writes.ts';
import { planTrials } from '../strategies/registry.ts';
import { isTransactionControl } from '../traffic/transactions.ts';
import { busyProcess, heldConnection } from '../record/trial.ts';
import { labelOf, signatureOf } from '../traffic/trace.ts';
import type { SchedulerOptions } from './scheduler.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import { testTraitsOf } from '../../chaos/fault-table/table.ts';
import { isCoreFault } from '../../chaos/model/core.ts';
import { variantTexts } from '../../chaos/model/app-faults.ts';

export function coverageGaps(
  baseline: Baseline,
  trials: readonly TrialReport[],
  { only, shard }: SchedulerOptions,
  skipped: readonly string[] = [],
): readonly TestGap[] {
  const planned = planTrials(baseline.faults, baseline);
  const isPartial =
    (only ?? shard) !== undefined ||
    trials.length === 0 ||
    baseline.failsInSequence === true ||
    baseline.faults.every(isCoreFault);
  return [
    ...gapsOfKind('limit', baseline.notCovered),
    ...gapsOfKind('limit', untestedLockNotes(baseline.profile)),
    ...gapsOfKind('trial', untested(trials)),
    ...gapsOfKind('method', queuedRequests(trials)),
    ...gapsOfKind('limit', isPartial ? [] : unreachedWrites(baseline, planned, trials, skipped)),
    ...gapsOfKind('limit', isPartial ? [] : untimedWait(baseline, trials)),
  ];
}

function untimedWait(
  { waitTimeoutMs }: Baseline,
  trials: readonly TrialReport[],
): readonly string[] {
  if (waitTimeoutMs === undefined || trials.some(({ variant }) => variant === 'wait-timeout'))
    return [];
  return [
    'lock.waitTimeout was not checked. That requires the fault waiter, and a recognized lock that the program releases.',
  ];
}

function untested(trials: readonly TrialReport[]): readonly string[] {
  const noted = trials.filter(({ note }) => note !== undefined);
  const pairs = groupBy(
    noted.filter(({ pair, target }) => pair ?? target),
    ({ note = '' }) => note,
  );
  return [
    ...noted.filter(({ pair, target }) => !(pair ?? target)).map(untestedPoint),
    ...[...pairs].map(
      ([note, group]) =>
        `${amount(group.length, group[0]?.target ? `${group[0].fault} trial` : 'pair')}: ${note}.`,
    ),
  ];
}

function untestedPoint({ variant, note = '', ...trial }: TrialReport): string {
  const fault = variant === undefined ? trial.fault : `${trial.fault} (${variantTexts[variant]})`;
  return `${fault}, ${channelText(trial.point)} ${placeText(trial)}: ${note}.`;
}

function queuedRequests(trials: readonly TrialReport[]): readonly string[] {
  const reasons = [
    [heldConnection, 'B used the connection on which A was delayed'],
    [busyProcess, 'the process did not read the request of B while A was delayed'],
  ] as const;
  return reasons.flatMap(([obstacle, reason]) => {
    const { length } = trials.filter(({ blocked }) => blocked === obstacle);
    return length === 0
      ? []
      : `${amount(length, 'trial')} in one process: ${reason}, so B could not overtake A.`;
  });
}

/** Those that have a trial of their own are reported with it. If planned trials did not run, the sweep says so. */
function unreachedWrites(
  baseline: Baseline,
  plans: readonly TrialSpec[],
  trials: readonly TrialReport[],
  skipped: readonly string[],
): readonly string[] {
  const planned = plans.filter(({ fault }) => !testTraitsOf(fault).fitsOnlySome);
  const done = new Set([...trials.map(({ id }) => plannedId(id)), ...skipped]);
  if (planned.some((spec) => !done.has(trialId(spec)))) return [];
  const targets = trials.flatMap(({ target, outcome }) =>
    target && ['passed', 'violated'].includes(outcome) ? target : [],
  );
  const points = [...planned, ...trials].map(({ point }) => point);
  const tried = new Set([...points, ...targets].map(signatureOf));
  const writes = baseline.work
    .filter((one) => one.request.effect === 'write' && !isTransactionControl(one))
    .filter(({ signature }) => !tried.has(signature) && !baseline.background.has(signature))
    .map((one) => `${channelText({ channel: labelOf(one) })} ${shortRequest(one.request.text)}`);
  const texts = [...new Set(writes)];
  return texts.length > maxSimilarNotes
    ? [
        `No trial delayed or interrupted ${amount(texts.length, 'write')}, such as ${texts.slice(0, 2).join(' and ')}.`,
      ]
    : texts.map((write) => `No trial delayed or interrupted this write: ${write}.`);
}

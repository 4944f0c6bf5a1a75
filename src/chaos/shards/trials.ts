/** Combines the facts in the shards of `test`. `chaos/result` judges them as it does a whole test. */
import { gapsOfKind } from '../model/test-gaps.ts';
import { mergedPairs } from '../model/operation-pairs.ts';
import { exitCodes } from '../../base/domain/errors.ts';
import type { AppProblem, AppReport, TrialSpec } from '../model/app-report.ts';
import { trialId } from '../model/trial-names.ts';
import { shardName, type ShardRecord, type Merge } from '../model/shard.ts';
import { isInShard } from './share.ts';
import { bestFindings, invariantVerdicts } from '../model/app-verdicts.ts';
import { withTestOutcome } from '../result/of-test.ts';
import { lockAnswers } from '../model/app-answers.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import type { PartProgress, TestProgress } from '../model/test-progress.ts';

export type TrialShard = AppReport & { readonly shard: ShardRecord<string> };

function unique<T>(items: readonly T[], keyOf: (item: T) => string = String): readonly T[] {
  return [...new Map(items.map((item) => [keyOf(item), item])).values()];
}

export function combineTrials(
  firstShard: TrialShard,
  shards: readonly TrialShard[],
  merged: Merge,
): AppReport {
  const first = shards.find(({ planned }) => planned.length > 0) ?? firstShard;
  const trials = shards.flatMap((shard) => shard.trials);
  const findings = bestFindings(shards.flatMap((shard) => shard.findings));
  // A shard leaves out an optional fault that none of its own trials reached.
  const faults = unique([first, ...shards].flatMap((shard) => shard.faults));
  const skippedFaults = unique(
    [...shards, first].flatMap((shard) => shard.skippedFaults),
    ({ fault }) => fault,
  );
  const undoFailed = shards.some(({ exitCode }) => exitCode === exitCodes.undo);
  const notChecked = unique(shards.flatMap((shard) => shard.notChecked ?? []));
  const facts = {
    ...first,
    shard: undefined,
    merged,
    progress: combinedProgress(first, shards),
    faults,
    skippedFaults: skippedFaults.filter(({ fault }) => !faults.includes(fault)),
    ...(notChecked.length > 0 && { notChecked }),
    ...coverageOf(shards),
    verdicts: invariantVerdicts(first.verdicts, { trials, findings }),
    findings,
    problems: [...merged.problems, ...shards.flatMap(problemsOf)],
    trials,
    equivalent: first.equivalent && {
      count: shards.reduce((sum, { equivalent }) => sum + (equivalent?.count ?? 0), 0),
      points: shards.flatMap(({ equivalent }) => equivalent?.points ?? []),
    },
    operations: shards.some(({ operations }) => operations)
      ? mergedPairs(shards.flatMap(({ operations = [] }) => operations))
      : undefined,
    locationHint: shards.find(({ locationHint }) => locationHint)?.locationHint,
    confirmations: shards.flatMap((shard) => shard.confirmations),
  };
  return withTestOutcome(
    { ...facts, answers: shards.some(({ answers }) => answers) ? lockAnswers(facts) : undefined },
    { isInterrupted: false, undoFailed },
  );
}

/** Ctrl-C after the last trial leaves no problem in the shard's report. */
function problemsOf({ outcome, problems, shard }: TrialShard): readonly AppProblem[] {
  if (outcome !== 'interrupted' || problems.some(({ faults }) => faults === undefined))
    return problems;
  const message = `shard ${shardName(shard)} was interrupted`;
  return [...problems, { code: 'not-finished', message, hint: 'Run that shard again.' }];
}

function combinedProgress(first: TrialShard, shards: readonly TrialShard[]): TestProgress {
  const all = shards.map(({ progress }) => progress);
  const parts = groupBy(
    all.flatMap((one) => one.parts),
    ({ combination }) => combination ?? '',
  );
  const untimedFaults = unique(all.flatMap((one) => one.untimedFaults ?? []));
  return {
    ...first.progress,
    namedFaults: unique(all.flatMap(({ namedFaults }) => namedFaults)),
    parts: [...parts.values()].map((shares) => combinedPart(shares, shards.length)),
    expectedTrials: unique(shards.flatMap(({ shard }) => shard.planned)),
    ...(untimedFaults.length > 0 && { untimedFaults }),
    limitedFaults: unique(all.flatMap(({ limitedFaults }) => limitedFaults)),
    untestedPairs: all.flatMap(({ untestedPairs }) => untestedPairs),
  };
}

/** A fault is known to have finished only if every shard says so. */
function combinedPart(shares: readonly PartProgress[], shardCount: number): PartProgress {
  const unfinished = shares
    .map(({ unfinishedFaults }) => unfinishedFaults)
    .filter((one) => one !== undefined);
  return {
    ...shares[0],
    faults: unique(shares.flatMap(({ faults }) => faults)),
    unfinishedFaults: unfinished.length === shardCount ? unique(unfinished.flat()) : undefined,
  };
}

function coverageOf(
  shards: readonly TrialShard[],
): Pick<AppReport, 'points' | 'planned' | 'background' | 'gaps'> {
  const planned = unique(
    shards.flatMap((shard) => shard.planned),
    trialId,
  );
  const ran = new Set(shards.flatMap(({ trials }) => trials.map(({ id }) => id)));
  const isUnseen = (spec: TrialSpec): boolean =>
    !ran.has(trialId(spec)) &&
    shards.some(
      (owner) =>
        isInShard(spec, owner.shard) && !owner.planned.map(trialId).includes(trialId(spec)),
    );
  const gaps = shards.flatMap((own) =>
    own.gaps.map(({ kind, text }) => ({
      kind,
      text: `${shards.every((one) => one.gaps.some((gap) => gap.text === text)) ? 'Each shard' : `Shard ${shardName(own.shard)}`}: ${text}`,
    })),
  );
  const unseen = planned
    .filter(isUnseen)
    .map((spec) => `${trialId(spec)} was not run: its shard did not see the request.`);
  return {
    points: unique(
      shards.flatMap((shard) => shard.points),
      ({ id }) => id,
    ),
    planned: planned.filter((spec) => !isUnseen(spec)),
    background: unique(shards.flatMap((shard) => shard.background)),
    gaps: [...unique(gaps, ({ text }) => text), ...gapsOfKind('limit', unseen)],
  };
}

/** Describes an `overlap` trial as a schedule of four parts, if its record shows that it was one. */
import { withoutTimers } from '../traffic/background.ts';
import type { InstanceName } from '../../chaos/model/app-report.ts';
import { commitIdOf } from '../traffic/commit-points.ts';
import {
  beforeCommit,
  footprintsOf,
  isPlainRead,
  type ChannelFacts,
} from '../traffic/footprints.ts';
import { Interleaving, type InterleavedRequest } from '../traffic/interleaving.ts';
import { readResults } from '../traffic/read-results.ts';
import { anyPointOf, hasCommitPoint, type Exchange } from '../traffic/trace.ts';
import type { TrialExecutor } from './trial-executor.ts';

export function interleavingOf(
  trial: TrialExecutor,
  channels: ChannelFacts,
): Interleaving | undefined {
  const [hold, holdOfB] = (['A', 'B'] as const).map((name) => trial.instance(name).valve.hold);
  const resumedMs = hold?.toMs;
  if (hold === undefined || resumedMs === undefined) return undefined;
  const [a, b] = [sentBy(trial, 'A'), sentBy(trial, 'B')];
  const prefixOfA = sentBefore(a, resumedMs);
  // Parallel code goes on beside a held request, and may then run during the turn of the other instance.
  const beganMs = b.filter(({ ordinal }) => ordinal > 0).map(beginMs)[0] ?? 0;
  if (prefixOfA.some(({ repliedMs = Infinity, ordinal }) => ordinal > 0 && repliedMs > beganMs))
    return undefined;
  const lastSwitchMs = holdOfB?.toMs ?? resumedMs;
  if (stepsBefore(b, lastSwitchMs) > stepsBefore(b, resumedMs)) return undefined;
  const results = comparableResults([a, b], trial, [resumedMs, lastSwitchMs]);
  return new Interleaving(stepsOf(a, channels, results), stepsOf(b, channels, results), {
    a: stepsBefore(a, resumedMs),
    b: stepsBefore(b, resumedMs),
    blocked: stepsUntilBlocked(a, holdOfB?.toMs),
  });
}

/** Whether a request was waiting in the server at that time. */
function spans({ sentMs = 0, repliedMs = Infinity }: Exchange, atMs: number): boolean {
  return sentMs < atMs && atMs < repliedMs;
}

function beginMs({ executed, sentMs = 0 }: Exchange): number {
  return executed?.fromMs ?? sentMs;
}

/** A write outside a transaction is two steps: its execution and its commit. */
function isTwoSteps(exchange: Exchange): boolean {
  return exchange.executed !== undefined || hasCommitPoint(exchange);
}

function stepsBefore(run: readonly Exchange[], atMs: number): number {
  const timesMs = run.flatMap((one) =>
    isTwoSteps(one) ? [beginMs(one), one.sentMs ?? 0] : beginMs(one),
  );
  return timesMs.filter((stepMs) => stepMs < atMs).length;
}

function sentBefore(run: readonly Exchange[], atMs: number): readonly Exchange[] {
  return run.filter(({ sentMs = 0 }) => sentMs < atMs);
}

/** Undefined unless its last request before that time was still waiting. */
function stepsUntilBlocked(run: readonly Exchange[], atMs = 0): number | undefined {
  const sent = sentBefore(run, atMs);
  return sent.slice(-1).some((last) => spans(last, atMs)) ? stepsBefore(run, atMs) : undefined;
}

/** None if a read may have done more than it shows: wait for a lock, or make a serializable transaction fail. */
function comparableResults(
  runs: readonly (readonly Exchange[])[],
  trial: TrialExecutor,
  switchesMs: readonly number[],
): ReadonlyMap<Exchange, string> {
  const isSuspect = (one: Exchange): boolean =>
    one.reply?.failsToSerialize === true ||
    (one.request.effect === 'read' && switchesMs.some((atMs) => spans(one, atMs)));
  return runs.flat().some(isSuspect) ? new Map() : readResults(runs, trial.instance('A').startedMs);
}

/** Without its start-up, and without what its timers send. */
function sentBy(trial: TrialExecutor, name: InstanceName): readonly Exchange[] {
  const sent = trial.exchangesOf(name).filter(({ sentMs }) => sentMs !== undefined);
  return withoutTimers(sent, trial.baseline.timers)
    .filter(({ lockEffect }) => lockEffect !== 'renew')
    .toSorted((one, other) => beginMs(one) - beginMs(other));
}

function stepsOf(
  run: readonly Exchange[],
  channels: ChannelFacts,
  results: ReadonlyMap<Exchange, string>,
): readonly InterleavedRequest[] {
  const footprints = footprintsOf(run, channels);
  return run.flatMap((exchange, at) => {
    const footprint = footprints[at] ?? new Map();
    const step: InterleavedRequest = {
      id: exchange.ordinal > 0 ? anyPointOf(exchange).id : undefined,
      footprint,
      result: isPlainRead(footprint) ? results.get(exchange) : undefined,
      arrivedMs: exchange.arrivedMs,
      repliedMs: exchange.repliedMs ?? Infinity,
    };
    if (!isTwoSteps(exchange)) return [step];
    return [
      { ...step, footprint: beforeCommit(footprint, exchange, channels) },
      { ...step, id: step.id && commitIdOf(step.id), isCommit: true },
    ];
  });
}

/**
 * Two triggers to one process. While the first is held, every new request belongs to the second.
 * Afterwards a proxy cannot tell them apart, so their order decides.
 */
import { connectionOf, type Exchange } from '../traffic/trace.ts';
import type { InstanceName } from '../../domain/run/app-report.ts';
import { profileFor } from '../instance/profile.ts';
import { foreignWrite } from '../lock/foreign-write.ts';
import type { RecordedViolation } from '../record/trial.ts';
import type { Scene } from './scene.ts';

/** If B was still waiting when A resumed, its requests begin with the next acquire or A's answer. */
export function separateTriggers(scene: Scene): void {
  if (!scene.sharesProcess) return;
  const { gate, triggers } = scene.instance('A');
  const resumedMs = gate.hold?.toMs ?? Infinity;
  const answeredMs = (name: InstanceName): number => triggers.get(name)?.atMs ?? Infinity;
  if (answeredMs('B') < resumedMs) return;
  const { acquires } = profileFor(scene.baseline.profile, 'B');
  const later = gate.trace.exchanges.filter(({ arrivedMs }) => arrivedMs > resumedMs);
  const fromMs = Math.min(
    answeredMs('A'),
    later.find(({ lockEffect }) => lockEffect === 'acquire')?.arrivedMs ?? Infinity,
  );
  const firstAnswerMs = Math.min(answeredMs('A'), answeredMs('B'));
  for (const exchange of later) {
    const { arrivedMs, signature } = exchange;
    exchange.actor = arrivedMs >= fromMs || acquires.includes(signature) ? 'B' : 'A';
    exchange.actorUncertain = arrivedMs < firstAnswerMs;
  }
  followTransactions(gate.trace.exchanges, resumedMs);
}

/** A transaction belongs to the trigger that began it. */
function followTransactions(exchanges: readonly Exchange[], fromMs: number): void {
  const previous = new Map<string, Exchange>();
  for (const exchange of exchanges) {
    const connection = connectionOf(exchange);
    const before = previous.get(connection);
    previous.set(connection, exchange);
    if (exchange.arrivedMs <= fromMs || before?.reply?.uncommitted !== true) continue;
    exchange.actor = before.actor;
    exchange.actorUncertain = before.actorUncertain === true;
  }
}

/**
 * The tracker sees one owner. But A was held, so a release in that time came from B. A worker may have
 * gone on beside its held request, so there it takes a release too many.
 */
export function secondTriggerViolations(scene: Scene): readonly RecordedViolation[] {
  if (!scene.sharesProcess) return [];
  const resumedMs = scene.instance('A').gate.hold?.toMs ?? Infinity;
  const { tracker, exchanges } = scene.execution;
  const { triggerWaits, releases } = scene.baseline.profile;
  const sent = exchanges.filter((one) => one.ordinal > 0 && releases.includes(one.signature));
  if (!triggerWaits && sent.length <= tracker.grantsOf('A').length) return [];
  return tracker.grantsToActor('A').flatMap(({ releasedBy: request, record }) => {
    if (request?.actor !== 'B' || request.arrivedMs > resumedMs) return [];
    const lock = scene.context.environment.store.nameOf(record);
    const text = `The second request to the process could release ${lock} for the first, because the lock does not tell them apart.`;
    const write = { request, owner: 'A', lock, effect: 'release', hasEntry: false } as const;
    return { ...foreignWrite(write), cause: { code: 'shared-owner', text } } as const;
  });
}

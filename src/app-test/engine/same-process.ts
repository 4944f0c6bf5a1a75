/**
 * Two triggers to one process. While the first is held, every new request belongs to the second.
 * Afterwards a proxy cannot tell them apart, so their order decides.
 */
import type { InstanceName } from '../../domain/run/app-report.ts';
import { profileFor } from '../instance/profile.ts';
import { foreignWrite } from '../lock/foreign-write.ts';
import type { RecordedViolation } from './record.ts';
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
  for (const exchange of later) {
    if (exchange.arrivedMs >= fromMs || acquires.includes(exchange.signature)) exchange.actor = 'B';
  }
}

/** The tracker sees one owner. But A was held, so a release in that time came from B. */
export function secondTriggerViolations(scene: Scene): readonly RecordedViolation[] {
  if (!scene.sharesProcess) return [];
  const resumedMs = scene.instance('A').gate.hold?.toMs ?? Infinity;
  return scene.execution.tracker.grantsToActor('A').flatMap(({ releasedBy: request, record }) => {
    if (request?.actor !== 'B' || request.arrivedMs > resumedMs) return [];
    const lock = scene.context.environment.store.nameOf(record);
    const text = `The second request to the process could release ${lock} for the first, because the lock does not tell them apart.`;
    const write = { request, owner: 'A', lock, effect: 'release', hasEntry: false } as const;
    return { ...foreignWrite(write), cause: { code: 'shared-owner', text } } as const;
  });
}

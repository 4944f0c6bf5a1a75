/** Describes an `overlap` trial as a schedule of four parts, if its record shows that it was one. */
import { withoutTimers } from '../traffic/housekeeping.ts';
import type { InstanceName } from '../../domain/run/app-report.ts';
import { footprintsOf, type ChannelFacts } from '../traffic/footprints.ts';
import { Interleaving, type InterleavedRequest } from '../traffic/interleaving.ts';
import { anyPointOf, type Exchange } from '../traffic/trace.ts';
import type { Scene } from './scene.ts';

export function interleavingOf(scene: Scene, channels: ChannelFacts): Interleaving | undefined {
  const [hold, holdOfB] = (['A', 'B'] as const).map((name) => scene.instance(name).gate.hold);
  const resumedMs = hold?.toMs;
  if (hold === undefined || resumedMs === undefined) return undefined;
  const [a, b] = [sentBy(scene, 'A'), sentBy(scene, 'B')];
  const sentBefore = (run: readonly Exchange[], atMs: number): readonly Exchange[] =>
    run.filter(({ sentMs = 0 }) => sentMs < atMs);
  const [prefixOfA, prefixOfB] = [sentBefore(a, resumedMs), sentBefore(b, resumedMs)];
  // Parallel code goes on beside a held request, and may then run during the turn of the other instance.
  const beganMs = b.find(({ ordinal }) => ordinal > 0)?.sentMs ?? 0;
  if (prefixOfA.some(({ repliedMs = Infinity, ordinal }) => ordinal > 0 && repliedMs > beganMs))
    return undefined;
  if (sentBefore(b, holdOfB?.toMs ?? resumedMs).length > prefixOfB.length) return undefined;
  const [stepsOfA = [], stepsOfB = []] = [a, b].map((run) => stepsOf(run, channels));
  return new Interleaving(stepsOfA, stepsOfB, prefixOfA.length, prefixOfB.length);
}

/** Without its start-up, and without what its timers send. */
function sentBy(scene: Scene, name: InstanceName): readonly Exchange[] {
  const sent = scene.exchangesOf(name).filter(({ sentMs }) => sentMs !== undefined);
  return withoutTimers(sent, scene.baseline.timers)
    .filter(({ lockEffect }) => lockEffect !== 'renew')
    .toSorted((one, other) => (one.sentMs ?? 0) - (other.sentMs ?? 0));
}

function stepsOf(run: readonly Exchange[], channels: ChannelFacts): readonly InterleavedRequest[] {
  const footprints = footprintsOf(run, channels);
  return run.map((exchange, at) => ({
    id: exchange.ordinal > 0 ? anyPointOf(exchange).id : undefined,
    footprint: footprints[at] ?? new Map(),
    arrivedMs: exchange.arrivedMs,
    repliedMs: exchange.repliedMs ?? Infinity,
  }));
}

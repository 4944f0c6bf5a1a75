/** Chooses the kind of unit for a program. */
import type { AppSpec } from '../file/schema.ts';
import type { TimingProfile } from '../instance/profile.ts';
import { processKind } from './process.ts';
import { requestKind } from './request.ts';
import { taskKind } from './task.ts';
import { termKind } from './term.ts';
import { tickKind } from './tick.ts';
import type { UnitKind, UnitTraits } from './unit.ts';

/** A service without a trigger is watched for one term, until its first run has shown ticks or tasks. */
export function unitKindOf({ app }: AppSpec, profile?: TimingProfile): UnitKind {
  if (app.mode === 'job') return processKind;
  if (app.trigger !== undefined) return requestKind;
  return { tick: tickKind, task: taskKind, term: termKind }[profile?.cycle?.kind ?? 'term'];
}

export function unitTraitsOf(file: AppSpec, profile?: TimingProfile): UnitTraits {
  return unitKindOf(file, profile).traits(profile);
}

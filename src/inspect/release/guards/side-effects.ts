/** Objects to the effects that lose data or strand a job. */
import type { ReleasePreview } from '../../../domain/lock/release.ts';
import type { Guard } from '../guard.ts';

/** Lost work has its own guards: `no-renewal` and `session-may-hold-newer-grant`. */
export function sideEffects({
  preview: { effects = [] },
}: {
  readonly preview: Pick<ReleasePreview, 'effects'>;
}): Guard | undefined {
  const harmful = effects.filter(({ harm }) => harm !== undefined && harm !== 'loses-work');
  if (harmful.length === 0) return undefined;
  return {
    name: 'side-effects',
    level: 'soft',
    state: 'refused',
    text: harmful.map(({ text }) => text).join('; '),
    remedy: harmful.some(({ harm }) => harm === 'loses-data')
      ? 'confirm that this data is no longer needed'
      : 'confirm that the application accepts this value',
  };
}

/** Objects to the effects that lose data, strand a job or start a failover. */
import type { ReleaseEffect } from '../../../locks/model/effect.ts';
import type { ReleasePreview } from '../../../locks/model/release.ts';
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
    remedy: remedyFor(harmful.map(({ harm }) => harm)),
  };
}

function remedyFor(harms: readonly ReleaseEffect['harm'][]): string {
  if (harms.includes('detaches-server'))
    return 'turn that setting off, or send the pooler `SELECT pg_terminate_backend(PID)` with a literal number';
  return harms.includes('loses-data')
    ? 'confirm that this data is no longer needed'
    : 'confirm that the application accepts this value';
}

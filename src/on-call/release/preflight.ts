/** Applies the server's preflight result to a plan's guards. */
import type { Preflight } from '../../locks/model/release.ts';
import type { Guard } from './guard.ts';

const verdicts = {
  denied: { level: 'hard', state: 'refused' },
  incomplete: { level: 'soft', state: 'refused' },
  unchecked: { level: 'hard', state: 'warn' },
} as const;

export function withPreflight(guards: readonly Guard[], preflight: Preflight): readonly Guard[] {
  if (preflight.result === 'ok') return guards;
  const { result, reason: text, remedy } = preflight;
  return guards.map((guard) =>
    guard.name === 'account-may-release' && (guard.state === 'ok' || result === 'denied')
      ? { name: guard.name, ...verdicts[result], text, ...(remedy === undefined ? {} : { remedy }) }
      : guard,
  );
}

/** `--override GUARD=REASON` bypasses a soft guard and records the reason. */
import { UsageError } from '../../base/domain/errors.ts';
import { nearestName } from '../../base/domain/nearest.ts';
import { stringToText } from '../../base/domain/text.ts';
import { blocks, type Guard } from './guard.ts';
import { overridable } from './guards/all.ts';
import { isReason } from './reason.ts';

/** Guard name to reason. */
export type Overrides = ReadonlyMap<string, string>;

/** @throws {UsageError} `bad-override` for a missing `=` or reason, or an invalid guard name */
export function parseOverrides(given: readonly string[]): Overrides {
  const overrides = new Map<string, string>();
  for (const text of given) {
    const at = text.indexOf('=');
    const name = text.slice(0, at).trim();
    const reason = text.slice(at + 1).trim();
    if (at === -1 || name === '' || reason === '') {
      throw bad(
        `--override "${text}" is not in the form GUARD=REASON`,
        'write --override owner-connection="checked, the pod is gone"',
      );
    }
    if (!overridable.includes(name)) throw notOverridable(name);
    if (!isReason(reason)) {
      throw bad(
        `--override "${text}" gives no reason`,
        `say what you checked: --override ${name}="pod list checked, it is gone"`,
      );
    }
    overrides.set(name, stringToText(reason));
  }
  return overrides;
}

function notOverridable(name: string): UsageError {
  const near = nearestName(name, overridable);
  const suggestion = near === undefined ? '' : `did you mean "${near}"? `;
  return bad(
    `"${name}" is not a guard that can be overridden`,
    `${suggestion}valid guards: ${overridable.join(', ')}`,
  );
}

/**
 * Refuses the override of a guard that is only sometimes soft, and is hard here.
 * @throws {UsageError} `bad-override`
 */
export function checkOverrides(overrides: Overrides, guards: readonly Guard[]): void {
  for (const guard of guards) {
    if (guard.level !== 'hard' || !blocks(guard) || !overrides.has(guard.name)) continue;
    throw bad(
      `guard "${guard.name}" cannot be overridden here: ${guard.text}`,
      guard.remedy ?? 'a different action is needed',
    );
  }
}

/** Returns the guards that still block after overrides. */
export function standing(guards: readonly Guard[], overrides: Overrides): readonly Guard[] {
  return guards.filter(
    (guard) => blocks(guard) && (guard.level === 'hard' || !overrides.has(guard.name)),
  );
}

function bad(message: string, hint: string): UsageError {
  return new UsageError(message, { code: 'bad-override', hint });
}

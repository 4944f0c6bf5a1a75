/** The guard that binds a release to the inspected grant. */
import { parseExpect, showsNextGrant } from '../../../locks/model/grant-marks.ts';
import type { Guard, GuardInput } from '../guard.ts';
import { namedBefore } from './named-before.ts';

/** The server repeats this comparison atomically with the delete. */
export function sameGrant(input: GuardInput): Guard {
  const base = { name: 'same-grant', level: 'hard' } as const;
  const { detail, request, grantDoubt } = input;
  const seen = detail.identity?.expect;
  if (seen === undefined) {
    return {
      ...base,
      state: 'refused',
      text: 'the lock record identifies no holder, so the release cannot check that the holder is unchanged',
    };
  }
  const token = input.expectValue ?? seen;
  if (request.expect === undefined) {
    const guard = namedBefore(base.name, { what: 'the grant', token }, request);
    return guard.state === 'ok' ? withBlindSpot(guard, input, token) : guard;
  }
  if (parseExpect(request.expect).identity !== seen) {
    const text = `the lock changed: expected ${request.expect}, found ${seen}`;
    return { ...base, state: 'refused', text };
  }
  if (grantDoubt !== undefined) {
    return {
      ...base,
      state: 'refused',
      consent: true,
      text: `the owner has renewed the lock or acquired it again since you inspected it: ${grantDoubt}`,
      remedy: `check the holder again, then use --expect ${token}`,
    };
  }
  const text = 'the lock has not changed hands since it was inspected';
  return withBlindSpot({ ...base, state: 'ok', text }, input, request.expect);
}

/** Warns if a later grant to the same owner would match the `--expect` value. */
function withBlindSpot(passed: Guard, { detail }: GuardInput, value: string): Guard {
  const present = detail.identity?.marks;
  if (present === undefined) return passed;
  const { marks } = parseExpect(value);
  const isRecorded = detail.recorded?.grant !== undefined;
  if (marks !== undefined && (showsNextGrant(marks) || isRecorded)) return passed;
  const text =
    marks === undefined && (showsNextGrant(present) || isRecorded)
      ? 'this --expect value would also match a new grant to the same owner; `show` prints one that does not'
      : 'a new grant to the same owner would look the same';
  return { ...passed, state: 'warn', text };
}

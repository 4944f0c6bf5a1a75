/** The end of a short plan: each guard that needs attention, and the next step. */
import type { Paint } from '../../base/platform/terminal/paint.ts';
import { hang } from '../../base/platform/terminal/width.ts';
import { finalRefusals, namesOf, type ShownGuard, type ShownVerdict } from './release-plan.ts';

/** Their warnings are the same for most releases. */
export const routineGuards: readonly string[] = [
  'fence',
  'owner-asked',
  'name-confirmed',
  'no-renewal',
  'next-in-line',
  'clock',
];

/** Each has a question of its own. */
const askedGuards: readonly string[] = ['end-session', 'format-recognised', 'reason-given'];

export function briefVerdict(plan: ShownVerdict, paint: Paint): readonly string[] {
  const final = finalRefusals(plan);
  // A guard that cannot be overridden makes the others irrelevant.
  const guards = final.length > 0 ? final : notable(plan);
  // A holder at work is the reason for a refusal, whatever else is in doubt.
  const sorted = guards.toSorted((a, b) => Number(isSignOfLife(b)) - Number(isSignOfLife(a)));
  return [
    ...joinedDoubts(sorted, plan).flatMap((guard) => guardLines(guard, plan, paint)),
    ...nextStep(plan, final),
  ];
}

function notable({
  guards,
  unverified = [],
  overrides,
  asks,
}: ShownVerdict): readonly ShownGuard[] {
  return guards.filter((guard) => {
    const { name, level, state } = guard;
    if (state === 'warn') return !routineGuards.includes(name);
    // Its question says the same.
    if (askedGuards.includes(name) && asks === true && !overrides.has(name)) return false;
    // The question about the holder covers missing evidence, but not a finding.
    if (state === 'unknown' && (unverified.includes(guard) || overrides.has(name))) return false;
    return state !== 'ok' && level !== 'info';
  });
}

/** These object if they see the holder at work. */
export const lifeGuards: readonly string[] = ['no-renewal', 'owner-connection', 'no-live-job'];

export function isSignOfLife({ name, state }: Pick<ShownGuard, 'name' | 'state'>): boolean {
  return state === 'refused' && lifeGuards.includes(name);
}

/** Guards that lack evidence about the holder share one line, with the guard that has seen it work if there is one. */
function joinedDoubts(guards: readonly ShownGuard[], plan: ShownVerdict): readonly ShownGuard[] {
  const shown = guards.map((one) => plan.refusedBy.find(({ name }) => name === one.name) ?? one);
  const doubts = shown.filter(({ state, unverifiable }) => state === 'unknown' && unverifiable);
  const sign = plan.refusedBy.find(isSignOfLife);
  const { alsoNeeded = [] } = plan;
  const line = sign ?? doubts[0];
  if (line === undefined) return shown;
  const joined = shown.filter((one) => one === sign || doubts.includes(one));
  const name = namesOf([...new Set([...joined, ...alsoNeeded])]);
  const text = sign?.text ?? 'fencepost cannot tell whether the holder has stopped';
  return shown.flatMap((guard) => {
    if (guard === joined[0]) return { ...line, name, text };
    return joined.includes(guard) ? [] : guard;
  });
}

function guardLines(guard: ShownGuard, plan: ShownVerdict, paint: Paint): readonly string[] {
  const { name, state, text, remedy, command } = guard;
  const line = (label: string, more = ''): readonly string[] =>
    hang(
      `${label} ${text} (${name.includes(',') ? 'guards' : 'guard'} ${name}).${more}`,
      2,
      plan.columns,
    );
  const reason = plan.overrides.get(name);
  if (reason !== undefined) return line(paint.warn('Overridden:'), ` Your reason: ${reason}`);
  if (state === 'warn' || plan.unverified?.includes(guard) === true)
    return line(paint.warn('Warning:'));
  if (plan.asks === true) return line(paint.warn('CONFIRM:'));
  return [
    ...line(paint.bad('REFUSED:')),
    ...(remedy === undefined ? [] : hang(`  What to do: ${remedy}`, 2, plan.columns)),
    ...(command === undefined ? [] : [`    ${command}`]),
  ];
}

function nextStep(plan: ShownVerdict, final: readonly ShownGuard[]): readonly string[] {
  const command = (intro: string): readonly string[] => [
    ...hang(`Nothing was changed. ${intro}`, 2, plan.columns),
    `  ${plan.next}`,
  ];
  if (final.length > 0) return ['Nothing was changed. This refusal cannot be overridden.'];
  if (plan.refusedBy.length > 0 && plan.asks !== true)
    return command(`To proceed anyway, ${plan.next.includes('…') ? 'fill in each "…"' : 'run'}:`);
  if (plan.executing) return [];
  return command(
    plan.needsStatement === true
      ? 'If the holder has stopped, say how you know in place of "…":'
      : 'Ready to execute:',
  );
}

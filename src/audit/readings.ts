/** Pairs facts with the commands that read them. A check never passes on an unknown fact. */
import type { AuditEvidence, Judgement } from '../domain/audit/audit-report.ts';
import { mapKnown, unknown, type Known } from '../domain/known.ts';

/** One fact as text, and the command that read it. */
export interface Reading {
  readonly command: string;
  readonly answer: Known<string>;
}

/** Pass or fail, with the actual and expected values. */
export interface Decision {
  readonly ok: boolean;
  readonly found: string;
  readonly wanted: string;
}

/**
 * Returns the first known reading. Managed servers hide CONFIG, but INFO has some of its values.
 */
export function either(first: Reading, second: Reading): Reading {
  return first.answer.kind === 'unknown' && second.answer.kind !== 'unknown' ? second : first;
}

/** Converts a fact to a reading. */
export function reading<T>(command: string, fact: Known<T>, words: (value: T) => string): Reading {
  return { command, answer: mapKnown(fact, words) };
}

/**
 * Marks the reading unknown unless it matches `form`, so a malformed reply neither passes nor
 * fails.
 */
export function inForm({ command, answer }: Reading, form: RegExp): Reading {
  if (answer.kind === 'unknown' || form.test(answer.value)) return { command, answer };
  const reason = `${command} answered "${answer.value}"`;
  return { command, answer: unknown(reason, 'check the server and any proxy in front of it') };
}

/** A reading that must be a whole number. */
export function whole(one: Reading): Reading {
  return inForm(one, /^\d+$/);
}

/**
 * Calls `decide` if all readings are known. Otherwise returns unknown with their reasons. A partial
 * reading can fail a check but cannot pass it.
 */
export function judgeBy(
  readings: readonly Reading[],
  decide: (values: readonly string[]) => Decision | Judgement,
): Judgement {
  const evidence = readings.flatMap(evidenceOf);
  const unread = readings.flatMap(({ answer }) => (answer.kind === 'unknown' ? [answer] : []));
  if (unread.length > 0) return undecided(unread, evidence);
  const decision = decide(valuesOf(readings));
  const judged = 'state' in decision ? decision : decided(decision, evidence);
  const gaps = readings.flatMap(({ answer }) => (answer.kind === 'partial' ? [answer] : []));
  return judged.state === 'pass' && gaps.length > 0 ? undecided(gaps, evidence) : judged;
}

/** Returns the values of the known and partial readings. */
function valuesOf(readings: readonly Reading[]): readonly string[] {
  return readings.flatMap(({ answer }) => (answer.kind === 'unknown' ? [] : [answer.value]));
}

function decided({ ok, found, wanted }: Decision, evidence: readonly AuditEvidence[]): Judgement {
  return { state: ok ? 'pass' : 'fail', found, wanted, evidence };
}

function undecided(
  gaps: readonly { readonly reason: string; readonly remedy?: string }[],
  evidence: readonly AuditEvidence[],
): Judgement {
  const distinct = (words: readonly string[]): string => [...new Set(words)].join('; ');
  return {
    state: 'unknown',
    reason: distinct(gaps.map(({ reason }) => reason)),
    remedy: distinct(gaps.map(({ remedy }) => remedy ?? "ask the server's administrator")),
    evidence,
  };
}

/** Checks each reading separately. Any problem fails the check. A pass requires all readings. */
export function judgeEach(
  readings: readonly Reading[],
  fault: (value: string) => string | undefined,
  wanted: string,
): Judgement {
  const bad = readings.flatMap((one) => {
    const text = one.answer.kind === 'unknown' ? undefined : fault(one.answer.value);
    return text === undefined ? [] : [{ one, text }];
  });
  if (bad.length === 0) {
    return judgeBy(readings, (values) => ({
      ok: true,
      found: [...new Set(values)].join('; '),
      wanted,
    }));
  }
  const found = [...new Set(bad.map(({ text }) => text))].join('; ');
  return judgeBy(
    bad.map(({ one }) => one),
    () => ({ ok: false, found, wanted }),
  );
}

/** Describes a problem across several readings, or the absence of one. */
export interface Together {
  readonly fault: (values: readonly string[]) => string | undefined;
  readonly sound: (values: readonly string[]) => string;
  readonly wanted: string;
}

/**
 * Compares the readings. A problem among the known ones fails the check. A pass requires all
 * readings, including `others`.
 */
export function judgeTogether(
  readings: readonly Reading[],
  others: readonly Reading[],
  { fault, sound, wanted }: Together,
): Judgement {
  const found = fault(valuesOf(readings));
  if (found === undefined) {
    return judgeBy([...readings, ...others], (values) => ({
      ok: true,
      found: sound(values),
      wanted,
    }));
  }
  const heard = readings.filter(({ answer }) => answer.kind !== 'unknown');
  return judgeBy(heard, () => ({ ok: false, found, wanted }));
}

export function notApplicable(reason: string): Judgement {
  return { state: 'not-applicable', reason, evidence: [] };
}

function evidenceOf({ command, answer }: Reading): readonly AuditEvidence[] {
  return answer.kind === 'unknown' ? [] : [{ command, value: answer.value }];
}

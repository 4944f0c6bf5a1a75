/** Pairs facts with the commands that read them. A check never passes on an unknown fact. */
import type { AuditEvidence, Judgement } from '../model/audit/audit-report.ts';
import { unknown, type Known } from '../../base/domain/known.ts';

/** One fact as text, and the command that read it. */
export interface Reading {
  readonly command: string;
  readonly answer: Known<string>;
  /** Why the value fails its check. `judgeReadings` reads it. */
  readonly problem?: string;
}

/** The text of a value, with the finding if the value fails its check. */
export type Description = string | { readonly text: string; readonly problem: string };

/** Decides from the value itself, so that no result depends on the wording of `text`. */
export function failIf(failed: boolean, text: string, problem: string = text): Description {
  return failed ? { text, problem } : text;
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

export function reading<T>(
  command: string,
  fact: Known<T>,
  describe: (value: T) => Description,
): Reading {
  if (fact.kind === 'unknown') return { command, answer: fact };
  const description = describe(fact.value);
  return typeof description === 'string'
    ? { command, answer: { ...fact, value: description } }
    : { command, answer: { ...fact, value: description.text }, problem: description.problem };
}

/**
 * Marks the reading unknown unless it matches `form`, so a malformed reply neither passes nor
 * fails.
 */
export function inForm({ command, answer }: Reading, form: RegExp): Reading {
  if (answer.kind === 'unknown' || form.test(answer.value)) return { command, answer };
  const reason = `the server replied to ${command} with "${answer.value}"`;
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

/** Like `judgeBy`, for one fact. The evidence is `shown`, or else what was `found`. */
export function judgeFact<T>(
  command: string,
  fact: Known<T>,
  decide: (value: T) => Decision & { readonly shown?: string },
): Judgement {
  if (fact.kind === 'unknown') return undecided([fact], []);
  const decision = decide(fact.value);
  return judgeBy([reading(command, fact, () => decision.shown ?? decision.found)], () => decision);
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
  return {
    state: 'unknown',
    reason: distinct(gaps.map(({ reason }) => reason)),
    remedy: distinct(gaps.map(({ remedy }) => remedy ?? "ask the server's administrator")),
    evidence,
  };
}

/** Fails if any reading has a problem. Passes only if every reading is known and complete. */
export function judgeReadings(readings: readonly Reading[], wanted: string): Judgement {
  const failed = readings.filter(({ problem }) => problem !== undefined);
  if (failed.length === 0)
    return judgeBy(readings, (values) => ({ ok: true, found: distinct(values), wanted }));
  const found = distinct(failed.flatMap(({ problem }) => problem ?? []));
  return judgeBy(failed, () => ({ ok: false, found, wanted }));
}

/** Like `judgeReadings`, for readings whose text is the server's own value, such as a setting. */
export function judgeEach(
  readings: readonly Reading[],
  findProblem: (value: string) => string | undefined,
  wanted: string,
): Judgement {
  const describe = (text: string): Description => {
    const problem = findProblem(text);
    return problem === undefined ? text : { text, problem };
  };
  return judgeReadings(
    readings.map(({ command, answer }) => reading(command, answer, describe)),
    wanted,
  );
}

function distinct(texts: readonly string[]): string {
  return [...new Set(texts)].join('; ');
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

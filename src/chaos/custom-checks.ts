/**
 * Decides the `sql`, `command` and `http` checks of `run` and `test`. Each engine supplies its own
 * connections and processes.
 */
import { FencepostError } from '../base/domain/errors.ts';
import type { CheckResult } from './model/verdict.ts';
import { stringToText } from '../base/domain/text.ts';
import { timeoutSignal } from '../base/domain/waiting.ts';
import { redactor } from '../base/domain/redactor.ts';
import { isShortValue } from '../base/domain/possible-secrets.ts';
import { quoteOutput } from '../base/domain/quoted-output.ts';

export const checkTimeoutMs = 10_000;
export const maxShownRows = 5;
export const maxValueChars = 200;

export type Rows = NonNullable<CheckResult['rows']>;

export interface Mismatch {
  readonly note: string;
  readonly rows?: Rows;
}

/** Undefined if the check passed. A check that cannot run is inconclusive. */
export type CheckFailure =
  | (Mismatch & { readonly verdict: 'violated' | 'inconclusive' })
  | undefined;

export interface CommandOutcome {
  /** Undefined if the command did not start, or was killed. */
  readonly exitCode: number | undefined;
  /** How it ended, in words. */
  readonly summary: string;
}

/** Compares the number of rows if `rows` is given. Otherwise the first value must be among `values`. */
export async function checkSql(
  query: () => Promise<Rows>,
  { rows, values }: { readonly rows?: number | undefined; readonly values: readonly unknown[] },
  describe: (found: Rows) => Mismatch | Promise<Mismatch>,
): Promise<CheckFailure> {
  try {
    const found = await query();
    const [first] = Object.values(found[0] ?? {});
    const passes = rows === undefined ? values.includes(first) : found.length === rows;
    return passes ? undefined : { verdict: 'violated', ...(await describe(found)) };
  } catch (error) {
    if (!(error instanceof FencepostError)) throw error;
    return { verdict: 'inconclusive', note: redactor.text(error.message) };
  }
}

export function checkExit({ exitCode, summary }: CommandOutcome, expected: number): CheckFailure {
  if (exitCode === expected) return undefined;
  return { verdict: exitCode === undefined ? 'inconclusive' : 'violated', note: summary };
}

/** Ignores the kind of line ending, and leading and trailing whitespace. */
export function checkOutput(
  stdout: string,
  value: string,
  redact: (text: string) => string,
  subject = 'the command printed',
): CheckFailure {
  const normalized = (text: string): string => text.replaceAll('\r\n', '\n').trim();
  const [actual, expected] = [normalized(stdout), normalized(value)];
  if (actual === expected) return undefined;
  const [printed, required] = excerpts(redact(actual), redact(expected));
  const shown = isShortValue(actual) ? printed : quoteOutput(printed);
  return { verdict: 'violated', note: `${subject} ${shown}, expected ${required}` };
}

/** Quotes both texts, from shortly before their first difference if they are long. */
function excerpts(actual: string, expected: string): readonly [string, string] {
  let common = 0;
  while (common < actual.length && actual[common] === expected[common]) common += 1;
  const from = common < maxValueChars ? 0 : common - maxValueChars / 2;
  const quote = (text: string): string => {
    if (text === '') return 'nothing';
    const shown = stringToText(text.slice(from, from + maxValueChars));
    return `"${from > 0 ? '…' : ''}${shown}${text.length > from + maxValueChars ? '…' : ''}"`;
  };
  return [quote(actual), quote(expected)];
}

export async function checkHttp(
  url: string,
  status: number,
  abort: AbortSignal,
): Promise<CheckFailure> {
  if (!URL.canParse(url)) return { verdict: 'inconclusive', note: 'its url is not valid' };
  const { origin, pathname } = new URL(url);
  try {
    const signal = AbortSignal.any([abort, timeoutSignal(checkTimeoutMs)]);
    const reply = await fetch(url, { redirect: 'manual', signal });
    await reply.body?.cancel();
    if (reply.status === status) return undefined;
    return { verdict: 'violated', note: `status ${reply.status}, not ${status}` };
  } catch (error) {
    const { cause } = error instanceof Error ? error : {};
    const why = cause instanceof Error ? cause.message : 'no answer in time';
    return { verdict: 'inconclusive', note: `${origin}${pathname}: ${stringToText(why)}` };
  }
}

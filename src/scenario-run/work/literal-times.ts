/** Finds a lease whose times are literals, as in the log of an ORM. No pause lets such a lease run out. */
import { withStops, type CompiledStatement, type CompiledWork } from './compile.ts';
import { operationPairs } from './orders.ts';
import type { PlayOrder } from './replayer.ts';
import { isClean, sampleOf, signatureOf } from './samples.ts';

/** February 29 stays a valid date. */
const laterYears = 4;
const secondsPerYear = 31_557_600;

/**
 * Gives the second holder later literals. A lease then lets it take over unfinished work. The date of a
 * booking is different: a later one also changes what it does after the first holder has finished.
 */
export async function literalTimeProblem(
  work: CompiledWork,
  play: PlayOrder,
): Promise<string | undefined> {
  for (const [first, second] of operationPairs(work)) {
    const { name = '', items } = second.operation;
    const literal = items.flat().find(({ text }) => laterText(text) !== text);
    if (literal === undefined) continue;
    const operation = withStops({
      name: `${name} later`,
      items: items.map((item) => item.map(laterStatement)),
    });
    const written = await sampleOf([first, second], 0, play);
    const later = await sampleOf([first, { ...second, operation }], 0, play);
    if (signatureOf(written.interrupted) === signatureOf(later.interrupted)) continue;
    const hidesViolation =
      isClean(later.inTurn) && later.interrupted.some(({ violated }) => violated.length > 0);
    if (hidesViolation || signatureOf([written.inTurn]) === signatureOf([later.inTurn]))
      return `no takeover was tested: statement ${literal.label} has a literal time, which turns the second worker away however long the first is paused. Write it relative to the clock, such as now() + interval '5' minute`;
  }
  return undefined;
}

function laterStatement(statement: CompiledStatement): CompiledStatement {
  return {
    ...statement,
    parts: statement.parts.map((part) => (typeof part === 'string' ? laterText(part) : part)),
  };
}

/** Changes dates, and Unix times in seconds or a smaller unit. */
function laterText(text: string): string {
  return text
    .replaceAll(/(?<=['"[(,]\s*)20\d\d(?=[-/]\d\d?[-/]\d)/g, (year) =>
      String(Number(year) + laterYears),
    )
    .replaceAll(/\b1\d{9}(?=(?:\d{3}){0,3}\b)/g, (seconds) =>
      String(Number(seconds) + laterYears * secondsPerYear),
    );
}

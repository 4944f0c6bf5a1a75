/** Replaces references to variables as Docker Compose does. */

export type LookUp = (name: string) => string | undefined;
/** Receives what is wrong with a value. The text never contains the value. */
export type ReportProblem = (message: string) => void;

/** `$$`, `$NAME`, `${NAME}`, or the start of `${NAME:-…}`. */
const token = /\$\$|\$([A-Za-z_]\w*)|\$\{([A-Za-z_]\w*)(?:\}|(:?[-+?]))/g;
const maxDepth = 32;
/** Linux accepts no longer variable. A few lines that each double a value would exhaust the memory. */
const maxValueChars = 128 * 1024;

/** Text that is no valid reference stays as it is. */
export function interpolate(
  text: string,
  lookUp: LookUp,
  report: ReportProblem = () => undefined,
): string {
  return expand(text, { lookUp, report, depth: 0 });
}

interface Expansion {
  readonly lookUp: LookUp;
  readonly report: ReportProblem;
  readonly depth: number;
}

function expand(text: string, expansion: Expansion): string {
  const tokens = new RegExp(token);
  let [result, offset] = ['', 0];
  for (let match = tokens.exec(text); match !== null; match = tokens.exec(text)) {
    const [, plain, name = plain, operator] = match;
    let value = name === undefined ? '$' : expansion.lookUp(name);
    if (name !== undefined && operator !== undefined) {
      const end = closingBrace(text, tokens.lastIndex);
      if (end === undefined || expansion.depth === maxDepth) break;
      value = applyOperator(name, operator, text.slice(tokens.lastIndex, end), expansion);
      tokens.lastIndex = end + 1;
    }
    result += text.slice(offset, match.index) + (value ?? '');
    offset = tokens.lastIndex;
    if (result.length > maxValueChars) {
      expansion.report(`its references expand to more than ${maxValueChars} characters`);
      return '';
    }
  }
  return result + text.slice(offset);
}

function applyOperator(
  name: string,
  operator: string,
  operand: string,
  expansion: Expansion,
): string | undefined {
  const value = expansion.lookUp(name);
  const isSet = value !== undefined && (value !== '' || !operator.startsWith(':'));
  if (isSet !== operator.endsWith('+')) return value;
  if (!operator.endsWith('?')) return expand(operand, { ...expansion, depth: expansion.depth + 1 });
  expansion.report(`the required variable ${name} has no value`);
  return undefined;
}

function closingBrace(text: string, from: number): number | undefined {
  for (let at = from, open = 1; at < text.length; at += 1) {
    open += Number(text[at] === '{') - Number(text[at] === '}');
    if (open === 0) return at;
  }
  return undefined;
}

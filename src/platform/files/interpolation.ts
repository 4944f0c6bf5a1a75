/** Replaces references to variables as Docker Compose does. */

export type LookUp = (name: string) => string | undefined;
/** Receives what is wrong with a value. The text never contains the value. */
export type ReportProblem = (message: string) => void;

/** `$$`, `$NAME`, `${NAME}`, the start of `${NAME:-…}`, or a brace. */
const token = /\$\$|\$([A-Za-z_]\w*)|\$\{([A-Za-z_]\w*)(?:\}|(:?)([-+?]))|[{}]/g;
const maxDepth = 32;
/** Linux accepts no longer variable. A few lines that each double a value would exhaust the memory. */
const maxValueChars = 128 * 1024;

/** Text that is no valid reference stays as it is. */
export function interpolate(
  text: string,
  lookUp: LookUp,
  report: ReportProblem = () => undefined,
  depth = 0,
): string {
  const tokens = new RegExp(token);
  let [result, offset] = ['', 0];
  for (let match = tokens.exec(text); match !== null; match = tokens.exec(text)) {
    const [whole, plain, name = plain, colon, operator] = match;
    let value = name === undefined ? whole[0] : lookUp(name);
    if (operator !== undefined) {
      const end = closingBrace(text, tokens.lastIndex);
      if (end === undefined || depth === maxDepth) break;
      const isSet = value !== undefined && (colon === '' || value !== '');
      if (operator === '?' && !isSet) report(`the required variable ${name} has no value`);
      else if (operator === '+' ? isSet : !isSet)
        value = interpolate(text.slice(tokens.lastIndex, end), lookUp, report, depth + 1);
      tokens.lastIndex = end + 1;
    }
    result += text.slice(offset, match.index) + (value ?? '');
    offset = tokens.lastIndex;
    if (name !== undefined && result.length > maxValueChars) {
      report(`its references expand to more than ${maxValueChars} characters`);
      return '';
    }
  }
  return result + text.slice(offset);
}

function closingBrace(text: string, from: number): number | undefined {
  for (let at = from, open = 1; at < text.length; at += 1) {
    open += Number(text[at] === '{') - Number(text[at] === '}');
    if (open === 0) return at;
  }
  return undefined;
}

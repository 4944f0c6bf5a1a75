/** Parses a JSON line, and keeps what JSON.parse discards: repeated keys and the digits of numbers. */
import { amount } from '../../../base/domain/amount.ts';
import { errorMessage, InputFileError } from '../../../base/domain/errors.ts';
import { failAt, type HistoryLine } from './history-line.ts';

/**
 * Returns the top-level numbers of a valid JSON object as they are written, by key.
 * @throws {InputFileError} a key is repeated in a top-level field that is used
 */
export function scanFields(
  line: HistoryLine,
  isUsed: (field: string) => boolean,
): ReadonlyMap<string, string> {
  const { text } = line;
  const numbers = new Map<string, string>();
  const objects: Set<string>[] = [];
  const marks = /[{}"]/g;
  let field = '';
  for (let mark = marks.exec(text); mark !== null; mark = marks.exec(text)) {
    if (mark[0] === '{') objects.push(new Set());
    if (mark[0] === '}') objects.pop();
    if (mark[0] !== '"') continue;
    const end = endOfString(text, mark.index);
    marks.lastIndex = afterKey.lastIndex = end;
    const after = afterKey.exec(text);
    if (after === null) continue;
    const key = JSON.parse(text.slice(mark.index, end)) as string;
    if (objects.length === 1) {
      field = key;
      if (after[1] !== undefined) numbers.set(key, after[1]);
    }
    const keys = objects.at(-1) ?? new Set();
    if (keys.has(key) && isUsed(field)) throw duplicate(line, key, mark.index);
    keys.add(key);
  }
  return numbers;
}

const afterKey = /\s*:\s*(-?\d[\d.eE+-]*)?/y;

function duplicate({ file, number }: HistoryLine, key: string, at: number): InputFileError {
  return new InputFileError(
    `duplicate key ${JSON.stringify(key)}`,
    { file, line: number, column: at + 1 },
    { code: 'bad-history-line', hint: 'remove one of them' },
  );
}

/** The end of the string that starts at `from`. A regular expression would overflow the stack on a long one. */
function endOfString(text: string, from: number): number {
  let at = from + 1;
  while (at < text.length && text[at] !== '"') at += text[at] === '\\' ? 2 : 1;
  return at + 1;
}

/** Each value takes far more memory than its text. */
const maxValues = 100_000;

/** Call it before JSON.parse. @throws {InputFileError} */
export function checkValueCount(line: HistoryLine): void {
  if (line.text.length <= maxValues) return;
  const marks = /[[{,"]/g;
  let values = 0;
  for (let mark = marks.exec(line.text); mark !== null; mark = marks.exec(line.text)) {
    if (mark[0] === '"') marks.lastIndex = endOfString(line.text, mark.index);
    else values += 1;
    if (values <= maxValues) continue;
    failAt(line, '', 'bad-history-line', `this line has more than ${amount(maxValues, 'value')}`, {
      hint: "write one event per line; to convert an array: jq -c '.[]' FILE",
    });
  }
}

export function parseJson(line: HistoryLine): unknown {
  checkValueCount(line);
  try {
    return JSON.parse(line.text);
  } catch (error) {
    const reason = errorMessage(error);
    const cut = line.unfinished;
    const hint = layoutHint(line.text);
    throw new InputFileError(
      cut && hint === undefined
        ? 'the last line of the history is truncated'
        : 'this line is not JSON',
      { file: line.file, line: line.number, column: syntaxColumn(reason, line.text) },
      {
        code: cut ? 'history-cut-off' : 'bad-history-line',
        hint:
          hint ??
          (cut
            ? 'the writer stopped early, and an incomplete history cannot be checked'
            : 'write one JSON object per line, with no text before or after it; see --schema'),
        cause: error,
      },
    );
  }
}

function syntaxColumn(reason: string, text: string): number {
  const position = /position (\d+)/.exec(reason)?.[1];
  return position === undefined ? text.length + 1 : Number(position) + 1;
}

function layoutHint(text: string): string | undefined {
  if (text.includes('}\r{')) return 'save the file with LF or CRLF line endings';
  if (text === '[') return "convert the array to JSON Lines: jq -c '.[]' FILE";
  return text === '{' ? 'put each object on one line: jq -c . FILE' : undefined;
}

/** Finds the cause of a failure in the output of a program. It only words a message. */
import { stripVTControlCharacters } from 'node:util';

/** As dash and bash report a syntax error or a missing command. */
const shellError =
  /^\S+: (?:-c: )?(?:line )?\d+: (?:syntax error|unexpected EOF|.+: not found$)|^\S+: .+: command not found$/i;

export function hasShellError(output: string): boolean {
  return lastLines(output).some((line) => shellError.test(line));
}

export function causeLine(output: string): string {
  const lines = lastLines(output);
  return (
    lines.findLast((one) => /^\S*(?:error|exception|fatal|panic)\b/i.test(one)) ??
    lines.find((one) => shellError.test(one)) ??
    lines.at(-1) ??
    ''
  );
}

function lastLines(output: string): readonly string[] {
  return stripVTControlCharacters(output).trim().split('\n').slice(-60);
}

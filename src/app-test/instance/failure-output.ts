/** Finds the cause of a failure in the output of a program. It only words a message. */
import { stripVTControlCharacters } from 'node:util';

/** As dash, bash and env report a syntax error or a missing command. */
const shellError =
  /^\S+: (?:-c: )?(?:line )?\d+: (?:syntax error|unexpected EOF|.+: not found$)|^\S+: .+: command not found$|^\S*\benv: .+: (?:no such file or directory|permission denied)$/i;

const exceptionLine = /^(?:Caused by: +\S|Exception in thread|[\w.$]*(?:Exception|Error)\b)/;
const maxTraceLines = 1000;

export function hasShellError(output: string): boolean {
  return lastLines(output).some((line) => shellError.test(line));
}

/** As Python, Node.js, Java and Ruby report a package that is not installed. */
export function lacksPackage(output: string): boolean {
  return /No module named|Cannot find (?:module|package)|ClassNotFoundException|cannot load such file/.test(
    causeLine(output),
  );
}

export function causeLine(output: string): string {
  const lines = lastLines(output);
  return (
    rootCause(output) ??
    afterTraceback(output) ??
    lines.findLast((one) => /^\S*(?:error|exception|fatal|panic)\b/i.test(one)) ??
    lines.find((one) => shellError.test(one)) ??
    beforeStack(output) ??
    lines.at(-1) ??
    ''
  );
}

/** Python prints the indented frames first. The message that follows may have several lines. */
function afterTraceback(output: string): string | undefined {
  const lines = lastLines(output, maxTraceLines);
  const start = lines.findLastIndex((one) => one.startsWith('Traceback (most recent call last)'));
  return start === -1 ? undefined : lines.slice(start + 1).find((one) => /^\S/.test(one));
}

/** Ruby and Node.js print the message first, and then the indented frames. */
function beforeStack(output: string): string | undefined {
  return lastLines(output, maxTraceLines).findLast(
    (one) => !/^\s*$|^\s+(?:from|at|\.\.\.) /.test(one),
  );
}

/** The last `Caused by:` of a Java stack trace, unless another exception follows it. */
function rootCause(output: string): string | undefined {
  const last = lastLines(output, maxTraceLines).findLast((one) => exceptionLine.test(one));
  return last?.startsWith('Caused by:') === true ? last : undefined;
}

function lastLines(output: string, count = 60): readonly string[] {
  return stripVTControlCharacters(output).trim().split('\n').slice(-count);
}

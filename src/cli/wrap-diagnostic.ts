/** Wraps errors and warnings at word boundaries, and keeps commands and values whole for copying. */
import { hang } from '../base/platform/terminal/width.ts';

/** A suggested command extends to the end of its line. */
const command = /(?<=^ +|: )(?:fencepost|etcdctl|redis-cli|zkCli\.sh|chmod|kill|jq|export) .*/;
const word = /(?:"[^"]*"|`[^`]*`|[^ ])*/;
const unbreakable = new RegExp(`(?<=^| )(?:${command.source}|${word.source})`, 'g');

/** `text` must already be redacted, because a line break would hide a password from the redactor. */
export function wrapDiagnostic(text: string, columns: number): string {
  if (!text.startsWith('fencepost: ') || !text.endsWith('\n')) return text;
  return text
    .split('\n')
    .flatMap((line) => hangDiagnostic(line, 4, columns))
    .join('\n');
}

/** `line` must already be redacted. */
export function hangDiagnostic(
  line: string,
  indent: number,
  columns: number | undefined,
): readonly string[] {
  return hang(line, indent, columns, (text) => text.match(unbreakable) ?? []);
}

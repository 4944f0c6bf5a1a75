/** Shortens the name of a lock for a narrow column, and keeps the part that says what is locked. */
import { displayWidth, fitMiddle } from '../../base/platform/terminal/width.ts';

const digest =
  /(?<![\da-f])([\da-f]{6})(?:[\da-f]{2}(?:-[\da-f]{4}){3}-[\da-f]{12}|[\da-f]{14,})/gi;
const className = /(?<![A-Za-z\d])[A-Z][a-z]+(?:[A-Z][a-z]+)+/g;
/** What a library or an application puts before the subject, as in `shop:prod:locks:`. */
const prefix = /^.*(?:locks?|mutex|unique\w*|overlap|\bde)[:/](?=[^:/]*[a-z])/i;

export function fitName(name: string, cells: number): string {
  if (displayWidth(name) <= cells) return name;
  const short = name.replace(digest, '$1…');
  const start = subjectStart(short);
  if (displayWidth(short) <= cells || start === 0) return fitMiddle(short, cells);
  const subject = short.slice(start);
  const spareCells = cells - displayWidth(subject) - 1;
  if (spareCells < 0) return `…${fitMiddle(subject, cells - 1)}`;
  return fitMiddle(short.slice(0, start), spareCells + 1) + subject;
}

function subjectStart(name: string): number {
  return [...name.matchAll(className)].at(-1)?.index ?? prefix.exec(name)?.[0].length ?? 0;
}

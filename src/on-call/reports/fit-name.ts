/** Shortens the name of a lock for a narrow column, and keeps the part that says what is locked. */
import { groupBy } from '../../base/domain/group-by.ts';
import { displayWidth, fitCells, fitMiddle } from '../../base/platform/terminal/width.ts';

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

/** Bounds the memory of an endless listing. */
const maxRemembered = 10_000;

/** Shortens names so that no two look the same. Those that would are shown from where they differ. */
export function distinctNames(page: readonly string[], cells: number): (name: string) => string {
  const alike = groupBy(page, (name) => fitName(name, cells));
  const shown = new Map<string, string>();
  return (name) => {
    const usual = fitName(name, cells);
    if (usual === name) return name;
    const others = [...(alike.get(usual) ?? []), shown.get(usual) ?? name].filter(
      (one) => one !== name,
    );
    const at = Math.max(...others.map((other) => sharedLength(name, other)));
    const start = Math.max(0, Math.min(at - Math.floor(cells / 2), name.length - cells + 1));
    const rest = name.slice(start).replace(/^[\udc00-\udfff]/, '');
    const part = others.length === 0 ? usual : fitCells(`${start > 0 ? '…' : ''}${rest}`, cells);
    // Names that differ in several distant places are numbered.
    const isTaken = (shown.get(part) ?? name) !== name;
    const text = isTaken ? fitMiddle(`${part}#${shown.size + 1}`, cells) : part;
    if (shown.size < maxRemembered) shown.set(text, name);
    return text;
  };
}

function sharedLength(name: string, other: string): number {
  let length = 0;
  while (length < name.length && name[length] === other[length]) length += 1;
  return length;
}

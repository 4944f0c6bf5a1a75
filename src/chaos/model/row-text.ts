/** Shows a row of the user's database on one line. */
import { stringToText } from '../../base/domain/text.ts';

const maxValueChars = 80;

/** `balance = 10, note = NULL` */
export function rowText(row: Readonly<Record<string, string | null>>): string {
  const short = (text: string): string =>
    stringToText(text.length > maxValueChars ? `${text.slice(0, maxValueChars)}…` : text);
  return Object.entries(row)
    .map(([name, value]) => `${short(name)} = ${short(value ?? 'NULL')}`)
    .join(', ');
}

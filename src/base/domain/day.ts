/** Calendar dates such as `2027-01-31`, always in UTC. */

const dayMs = 86_400_000;

/** Returns the start of the day in epoch milliseconds, or undefined for an invalid date. */
export function dayStartMs(day: string): number | undefined {
  const startMs = /^\d{4}-\d{2}-\d{2}$/.test(day) ? Date.parse(`${day}T00:00:00Z`) : NaN;
  // Date.parse rolls February 30 over into March.
  const whole = !Number.isNaN(startMs) && new Date(startMs).toISOString().startsWith(day);
  return whole ? startMs : undefined;
}

const monthNames =
  'january february march april may june july august september october november december'.split(
    ' ',
  );

const spellings = [
  /^(?<year>\d{4})[-/.](?<month>\d\d?)[-/.](?<day>\d\d?)$/,
  /^(?<day>\d\d?)\.?[ -](?<month>[a-z]{3,})\.?,?[ -](?<year>\d{4})$/,
  /^(?<month>[a-z]{3,})\.? (?<day>\d\d?),? (?<year>\d{4})$/,
];

/**
 * Rewrites `2027/03/01`, `1 Mar 2027` and `March 1, 2027` as `2027-03-01`. Any other text is
 * returned as it is, including `01/03/2027`, which can mean two days.
 */
export function normalDay(text: string): string {
  const words = text.trim().toLowerCase().replace(/\s+/g, ' ');
  const parts = spellings.map((spelling) => spelling.exec(words)?.groups).find(Boolean);
  if (parts === undefined) return text;
  const { year = '', month = '', day = '' } = parts;
  const number = Number(month) || monthNames.findIndex((name) => name.startsWith(month)) + 1;
  const normal = `${year}-${String(number).padStart(2, '0')}-${day.padStart(2, '0')}`;
  return dayStartMs(normal) === undefined ? text : normal;
}

/** Whether the day has ended by `atMs`. */
export function isPast(day: string, atMs: number): boolean {
  return (dayStartMs(day) ?? 0) + dayMs <= atMs;
}

/** Days from now to the day, rounded up. */
export function daysUntil(day: string, atMs: number): number {
  return Math.ceil(((dayStartMs(day) ?? 0) - atMs) / dayMs);
}

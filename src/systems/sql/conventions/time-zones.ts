/** Offsets from UTC, for time columns that store no zone. East is positive. */

const hourMs = 3_600_000;

export const minOffsetMs = -12 * hourMs;
export const maxOffsetMs = 14 * hourMs;

/** Every offset in use, with daylight saving time, in ascending order. */
export const offsetsInUseMs: readonly number[] = [
  ...Array.from({ length: 27 }, (_, index) => index - 12),
  ...[-9.5, -3.5, -2.5, 3.5, 4.5, 5.5, 5.75, 6.5, 8.75, 9.5, 10.5, 12.75, 13.75],
]
  .map((hours) => hours * hourMs)
  .sort((a, b) => a - b);

const formats = new Map<string, Intl.DateTimeFormat>();

/** @throws {RangeError} there is no zone of that name */
export function currentOffsetMs(timeZone: string): number {
  if (timeZone === 'utc') return 0;
  const format =
    formats.get(timeZone) ??
    new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' });
  formats.set(timeZone, format);
  const [, sign, hours = 0, minutes = 0] = /GMT([+-])(\d\d):(\d\d)/.exec(format.format()) ?? [];
  return (sign === '-' ? -1 : 1) * (Number(hours) * hourMs + Number(minutes) * 60_000);
}

/** Whether the text is a valid `time-zone` of a convention. */
export function isZoneSetting(text: string): boolean {
  if (text === 'database' || text === 'unknown') return true;
  try {
    currentOffsetMs(text);
    return true;
  } catch (error) {
    if (error instanceof RangeError) return false;
    throw error;
  }
}

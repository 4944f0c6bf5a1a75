/** Unix times come from wall clocks. Those of different hosts are comparable, but only roughly. */
import type { TimedEvent } from '../model/timed-events.ts';
import type { ParsedHistory } from './parse-history.ts';
import { orderSharedLog, type OrderedEvents } from './shared-log.ts';

/** September 2001. No monotonic clock has run for that long. */
const minUnixNs = 10n ** 18n;

/** True for a logger's timestamps, and for `atNs` since 1970. */
export function hasUnixTimes(events: readonly TimedEvent[]): boolean {
  return events.length > 0 && events.every(({ atNs }) => atNs >= minUnixNs);
}

/**
 * Puts Unix times on one time line, whatever their clocks are called. A process name that occurs on
 * several clocks gets the clock's name as a prefix.
 */
export function joinWallClocks<Part extends ParsedHistory>(
  parts: readonly [Part, ...Part[]],
): readonly [Part, ...Part[]] {
  const [first, ...others] = parts;
  const { clock } = first.header;
  const hasOneClock = ({ header, events }: Part): boolean =>
    header.clock === clock && events.every((event) => event.clock === undefined);
  const hasMonotonicTimes = ({ events }: Part): boolean =>
    events.length > 0 && !hasUnixTimes(events);
  if (parts.every(hasOneClock) || parts.some(hasMonotonicTimes)) return parts;
  const ambiguous = namesOnSeveralClocks(parts);
  const join = (part: Part): Part => ({
    ...part,
    header: { ...part.header, clock },
    ...withoutClocks(part, ambiguous),
  });
  return [join(first), ...others.map(join)];
}

function namesOnSeveralClocks(parts: readonly ParsedHistory[]): ReadonlySet<string> {
  const clocks = new Map<string, string>();
  const names = new Set<string>();
  for (const { header, events } of parts) {
    for (const { process, clock = header.clock } of events) {
      if ((clocks.get(process) ?? clock) !== clock) names.add(process);
      clocks.set(process, clock);
    }
  }
  return names;
}

function withoutClocks(
  { header, events, isNumbered }: ParsedHistory,
  ambiguous: ReadonlySet<string>,
): OrderedEvents {
  const joined = events.map((event) => {
    const { process, clock = header.clock } = event;
    return {
      ...event,
      clock: undefined,
      process: ambiguous.has(process) ? `${clock}/${process}` : process,
    };
  });
  return orderSharedLog(joined, isNumbered);
}

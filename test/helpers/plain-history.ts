/** A parsed history without its derived times, for comparison. */
import type { TimedHistory } from '../../src/locks/history/model/timed-events.ts';
import type { History } from '../../src/locks/model/history-event.ts';

export function plainHistory({ header, events }: TimedHistory): History {
  return { header, events: events.map(({ timeNs: _timeNs, ...event }) => event) };
}

/** Indexes a history for the checkers: pairs operations, sorts facts by lock, builds the grants. */
import { attemptsOf, isBusiness } from './attempts.ts';
import { buildGrants, grantSharing, type IndexOptions } from './build-grants.ts';
import { ClockSkew } from './clock-skew.ts';
import type { HistoryGrant, HistoryIndex, IndexedLock } from './history.ts';
import { exclusiveHolds } from './holds.ts';
import type { IntervalList } from './interval-list.ts';
import { pairEvents, type TimelineItem } from './pair-events.ts';
import { coveredNs, type TimedHistory } from './timed-events.ts';

/** See assumptions.ts for the validation of a history. */
export function buildIndex(
  { header, events }: TimedHistory,
  options: IndexOptions = {},
): HistoryIndex {
  const { timelines, problem } = pairEvents(events);
  return {
    header,
    events,
    faults: events.filter((event) => event.kind === 'fault'),
    skew: new ClockSkew(events, 0),
    pairingProblem: problem,
    endNs: coveredNs(events.filter(({ clock }) => clock === undefined)),
    locks: new Map(
      [...timelines].map(([name, timeline]) => [
        name,
        lockOf(name, timeline, header.clock, options),
      ]),
    ),
  };
}

function lockOf(
  name: string,
  timeline: readonly TimelineItem[],
  ownClock: string,
  options: IndexOptions,
): IndexedLock {
  const operations = timeline.filter((entry) => 'invoke' in entry);
  const facts = timeline.filter((entry) => 'kind' in entry);
  const observations = facts.filter((event) => event.kind === 'observation');
  const grants = buildGrants(timeline, options);
  // Requires the grants: an attempt without a token inherits its grant's token.
  const attempts = attemptsOf(
    operations.filter(({ invoke }) => isBusiness(invoke.action)),
    observations,
  );
  let holds: IntervalList<HistoryGrant> | undefined;
  return {
    name,
    operations,
    acquires: operations.filter(({ invoke }) => invoke.action === 'acquire'),
    renewals: operations.filter(({ invoke }) => invoke.action === 'renew'),
    releases: operations.filter(({ invoke }) => invoke.action === 'release'),
    grants,
    shared: operations.some(({ invoke }) => grantSharing(invoke) !== undefined),
    attempts,
    observations,
    notices: facts.filter((event) => event.kind === 'notice'),
    clocks: new Set(
      timeline.map((entry) => ('invoke' in entry ? entry.invoke : entry).clock ?? ownClock),
    ),
    exclusiveHolds: () => (holds ??= exclusiveHolds(grants)),
  };
}

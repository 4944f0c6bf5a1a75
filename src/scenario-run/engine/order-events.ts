/** Places the events of a fault among the statements of an order that ran on the database alone. Pure. */
import type { RunEvent } from '../../chaos/model/run-event.ts';
import { eventPhrases } from '../../chaos/model/schedule-words.ts';
import { withCommits, type StatementReport } from '../../chaos/model/sql-work.ts';
import { needsNoWorkers, type SituationGroup } from '../plan/situation-groups.ts';
import type { PreparedWork } from '../work/prepare.ts';
import { aroundFault, type PlayedOrder } from './group-plan.ts';

/** The positions at which the fault begins, the first holder goes on, and the statements end. */
interface OrderPositions {
  readonly fault: number;
  readonly resumption: number;
  readonly end: number;
}

/** @param injected the events of the fault's injection, in which A was the first holder */
export function orderEvents(
  injected: readonly RunEvent[],
  group: SituationGroup,
  played: PlayedOrder,
  prepared: PreparedWork,
): readonly RunEvent[] {
  const [{ worker: A }, { worker: B }] = played.order.holders;
  const positions = positionsIn(played.result.statements, A, aroundFault(group, played, prepared));
  if (needsNoWorkers(group.lead)) return simulatedEvents(group, played, positions);
  const workers: Readonly<Record<string, string | undefined>> = { A, B };
  let [grants, position] = [0, 0];
  return injected.map(({ evidence: _, ...event }) => {
    if (event.kind === 'release' && grants > 1) position = positions.end;
    const placed = { ...event, worker: workers[event.worker ?? ''] ?? event.worker, position };
    if (event.kind === 'acquire') {
      grants += 1;
      position = grants === 1 ? positions.fault : positions.resumption;
    }
    return placed;
  });
}

function positionsIn(
  statements: readonly StatementReport[],
  firstHolder: string,
  { first, second }: ReturnType<typeof aroundFault>,
): OrderPositions {
  const workers = withCommits(statements).map(({ statement }) => statement.worker);
  const next = (from: number, isFirstHolder: boolean): number => {
    const found = workers.findIndex(
      (one, at) => at >= from && (one === firstHolder) === isFirstHolder,
    );
    return found === -1 ? workers.length : found;
  };
  const fault = first.length === 0 ? 0 : next(0, false);
  return {
    fault,
    resumption: second.length === 0 ? fault : next(fault, true),
    end: workers.length,
  };
}

/** Without a lock service, a fault only stops the first holder. */
function simulatedEvents(
  { situation: { fault } }: SituationGroup,
  { order: { holders, endsSession } }: PlayedOrder,
  positions: OrderPositions,
): readonly RunEvent[] {
  if (fault === undefined) return [];
  const stop = { worker: holders[0].worker, position: positions.fault };
  if (fault === 'crash') return [{ ...stop, kind: 'fault', text: eventPhrases.crash }];
  if (endsSession === true) return [{ ...stop, kind: 'fault', text: 'lost its database session' }];
  return [
    { ...stop, kind: 'pause', text: fault === 'pause' ? eventPhrases.pause : 'was delayed' },
    { ...stop, kind: 'resume', text: eventPhrases.resume, position: positions.resumption },
  ];
}

/** The part of a cell's report that says what ran, and where. Pure. */
import type { Deployment } from '../../chaos/drivers/driver.ts';
import { redactUrl } from '../../base/domain/redact.ts';
import type { CellReport } from '../../chaos/model/run-report.ts';
import { displayTarget } from '../../base/domain/target.ts';
import { serverLayoutOf } from '../../chaos/protocol/system-traits.ts';
import { isRunDatabase } from '../../chaos/services/resource/run-database.ts';
import type { Cell } from '../plan/cells.ts';
import { seedOfRound } from '../plan/plan.ts';
import type { RunRequest } from './run-request.ts';

export function cellHead(
  request: RunRequest,
  { scenario, column, protocol, round }: Cell,
  deployment: Deployment | undefined,
): Omit<CellReport, 'outcome' | 'problems' | 'controls'> {
  const layout = serverLayoutOf(request.catalog.supportOf(column.kind), column.kind);
  return {
    scenario: scenario.name,
    title: scenario.title,
    situation: scenario.generated?.situation,
    column: column.name,
    protocol: protocol.id,
    kind: column.kind,
    hasLeader: layout === 'leader',
    ...(layout === 'independent' && { isIndependent: true }),
    target: deployment === undefined ? '' : shownTarget(request, deployment),
    round,
    ...(request.varySeed === true ? { seed: seedOfRound(request, round) } : {}),
  };
}

function shownTarget({ resourceUrl }: RunRequest, { target }: Deployment): string {
  if (!isRunDatabase(target.kind)) return displayTarget(target);
  return resourceUrl === undefined ? 'the embedded database' : redactUrl(resourceUrl);
}

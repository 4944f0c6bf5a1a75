/** The lock of a migration table whose row reads as free, but which an open transaction holds. */
import { blockerLock, readWaitGraph } from './blockers.ts';
import type { SqlContext } from './context.ts';
import { tableRecognition } from './row-snapshot.ts';
import { isClaimed, rowFilters } from './row-statements.ts';
import type { SessionLock } from './session-snapshot.ts';
import type { LeaseTable } from './tables.ts';
import type { WaitGraph } from './wait-graph.ts';

export async function uncommittedLock(
  context: SqlContext,
  table: LeaseTable,
): Promise<{ readonly lock: SessionLock; readonly graph: WaitGraph } | undefined> {
  if (table.description.migration !== true) return undefined;
  const { name, sql } = table;
  const claims = await context.dialect.sessions.readUncommitted(context, {
    name,
    sql,
    isHeld: isClaimed(table),
    isLock: ['TRUE', ...rowFilters(table)].join(' AND '),
  });
  const holder = claims.find(({ granted }) => granted)?.session;
  if (holder === undefined) return undefined;
  const graph = await readWaitGraph(context);
  const base = { ref: { name }, recognition: tableRecognition(table), isMigration: true };
  if ('id' in holder) return { graph, lock: { ...base, claims, waitersGap: undefined } };
  const waitersGap = { reason: holder.reason, remedy: holder.remedy };
  return { graph, lock: { ...(awaitedHolder(graph, name) ?? { claims, waitersGap }), ...base } };
}

/** MySQL names the holder of a row only while another session waits for it. */
function awaitedHolder(graph: WaitGraph, name: string): SessionLock | undefined {
  const waits = [...graph.waits.values()].filter(({ table }) => table === name);
  const ids = new Set(waits.flatMap(({ blockers }) => blockers));
  for (const { sessionId } of waits) ids.delete(sessionId);
  const [id] = ids;
  return id === undefined || ids.size > 1 ? undefined : blockerLock(graph, id);
}

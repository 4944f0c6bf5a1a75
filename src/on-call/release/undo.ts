/** Plans and executes `release --undo`. The log supplies the record, but never the address of a server. */
import { expectedError, GuardRefused, UsageError } from '../../base/domain/errors.ts';
import { valueOf } from '../../base/domain/known.ts';
import { isSameCluster } from '../../locks/model/cluster-id.ts';
import type { ReleaseEffect } from '../../locks/model/effect.ts';
import type { ServerInfo } from '../../locks/model/server-info.ts';
import { parseText, stringToText, type Text } from '../../base/domain/text.ts';
import type { Backend } from '../../locks/backend.ts';
import { takenSince, type Restoration, type UndoResult } from '../../locks/restoration.ts';
import { lazySchema } from '../../base/platform/lazy-schema.ts';
import {
  changedServer,
  queryOnce,
  recordIntent,
  requestFacts,
  requireUnrefused,
  type LogResult,
  type Operator,
} from './act.ts';
import type { AuditLine, AuditLog } from '../release-log/audit-log.ts';
import type { Guard } from './guard.ts';
import { auditWritable, nameConfirmed, reasonGiven } from './guards/operator.ts';
import { clusterHealthy, rightCluster, writableSide } from './guards/server.ts';
import { sideEffects } from './guards/side-effects.ts';
import { checkOverrides, standing } from './overrides.ts';
import { clusterIdOf, type PlanRequest } from './plan.ts';
import { isSameTarget } from '../../locks/lineage.ts';

interface LastingEffect extends Pick<ReleaseEffect, 'text'> {
  readonly harm?: string | undefined;
}

const loggedEffects = lazySchema((z) =>
  z.array(
    z.object({
      text: z.string().transform(parseText),
      isReversible: z.boolean(),
      harm: z.string().optional(),
    }),
  ),
);

interface ReleaseServer {
  readonly clusterId: string | undefined;
  readonly target: string;
  readonly lineage: readonly unknown[];
}

export interface LoggedRelease {
  readonly place: string;
  readonly lock: Text;
  readonly server: ReleaseServer;
  readonly saved: unknown;
  /** The effects of the release that an undo does not reverse. */
  readonly lasting: readonly LastingEffect[];
  /** The log shows that the lock has had another holder since, or was restored. */
  readonly isSuperseded: boolean;
}

export interface UndoPlan {
  readonly logged: LoggedRelease;
  readonly request: PlanRequest;
  readonly display: string;
  readonly probe: ServerInfo;
  readonly restoration: Restoration;
  readonly guards: readonly Guard[];
  readonly refusedBy: readonly Guard[];
}

const showsHolder: readonly unknown[] = [
  'taken-over-by',
  'came-back',
  'restored',
  'partly-restored',
  'released',
  'changed-hands',
];

/** @param place of the release's intent or of one of its outcomes @throws {UsageError} `no-undo` */
export function loggedRelease({ lines }: AuditLog, place: string): LoggedRelease {
  const named = lines.find((line) => line.place === place);
  if (named === undefined)
    throw noUndo(
      `the release log has no entry "${stringToText(place)}"`,
      '`fencepost log` lists the entries, such as 2026-12-02#2',
    );
  const line = lines.find(
    (one) => one.intent === (named.intent ?? place) && one['undo'] !== undefined,
  );
  if (line === undefined)
    throw noUndo(
      `entry ${place} of the release log cannot be undone`,
      'it released nothing, its kind of lock cannot be restored, or an earlier version of fencepost wrote it',
    );
  const { lock } = line;
  const server = serverOf(line, lines);
  const later = lines
    .slice(lines.indexOf(line) + 1)
    .filter((one) => one.lock === lock && isSameService(serverOf(one, lines), server));
  return {
    place,
    lock: parseText(lock),
    server,
    saved: line['undo'],
    lasting: lastingEffects(lines.find((one) => one.place === line.intent)?.['effects']),
    isSuperseded:
      line.outcome !== 'released' || later.some(({ outcome }) => showsHolder.includes(outcome)),
  };
}

function serverOf(line: AuditLine, lines: readonly AuditLine[]): ReleaseServer {
  const { target, lineage } = lines.find(({ place }) => place === line.intent) ?? line;
  return {
    clusterId: line.clusterId,
    target: String(target),
    lineage: Array.isArray(lineage) ? lineage : [],
  };
}

/** A detached copy also descends from the old primary, so a successor must have the same URL. */
function isSameService(one: ReleaseServer, other: ReleaseServer): boolean {
  return (
    isSameCluster(one.clusterId, other.clusterId) ||
    (isSameTarget(one.target, other.target) && one.lineage.some((id) => other.lineage.includes(id)))
  );
}

function lastingEffects(logged: unknown): readonly LastingEffect[] {
  const effects = loggedEffects().safeParse(logged).data;
  if (effects === undefined)
    return [{ text: 'any other effect of the release; its log entry has no list of effects' }];
  return effects.filter(({ isReversible }) => !isReversible);
}

function withLasting(result: UndoResult, { lasting }: LoggedRelease): UndoResult {
  if (!('notRestored' in result)) return result;
  return {
    outcome: lasting.some(({ harm }) => harm === 'loses-data') ? 'partly-restored' : result.outcome,
    notRestored: [...result.notRestored, ...lasting.map(({ text }) => text)],
  };
}

function noUndo(message: string, hint: string): UsageError {
  return new UsageError(message, { code: 'no-undo', hint });
}

/** @throws {GuardRefused} if the release was made on another server */
export async function planUndo(
  backend: Backend,
  logged: LoggedRelease,
  request: PlanRequest,
  log: AuditLog,
  signal: AbortSignal,
): Promise<UndoPlan> {
  const probe = await backend.probe(signal);
  const server = {
    clusterId: clusterIdOf(probe),
    target: backend.display,
    lineage: probe.lineage ?? [],
  };
  if (backend.restoration === undefined || !isSameService(logged.server, server))
    throw new GuardRefused(
      `refused by right-cluster: ${logged.place} was released on another server, or before a restart`,
      {
        code: 'guard-refused',
        hint: 'nothing was changed; `fencepost log -o json` shows the target of the release',
      },
    );
  const input = {
    probe,
    request,
    auditProblem: log.problem,
    detail: { ref: request.ref, server: probe.server },
  };
  const found = await backend.restoration(logged.saved, signal);
  const guards = [
    rightCluster,
    writableSide,
    clusterHealthy,
    () => sideEffects({ preview: found }),
    reasonGiven,
    nameConfirmed,
    auditWritable,
  ].flatMap((guard) => guard(input) ?? []);
  checkOverrides(request.overrides, guards);
  const obstacle = logged.isSuperseded ? takenSince : found.obstacle;
  const restoration = {
    ...found,
    obstacle: obstacle && (await namingHolder(obstacle, backend, request, signal)),
  };
  return {
    logged,
    request,
    display: backend.display,
    probe,
    restoration,
    guards,
    refusedBy: standing(guards, request.overrides),
  };
}

/** Adds the current holder to `changed-hands`, if the lock can be read and names one. */
async function namingHolder<R extends UndoResult>(
  result: R,
  backend: Backend,
  { ref }: PlanRequest,
  signal: AbortSignal,
): Promise<R> {
  if (result.outcome !== 'changed-hands') return result;
  const lock = await backend.inspect(ref, signal).catch(expectedError);
  if (lock === undefined || lock instanceof Error) return result;
  const [holder] = valueOf(lock.holders) ?? [];
  return holder ? { ...result, now: `held by ${holder.owner}; ${result.now}` } : result;
}

export interface UndoReport {
  readonly result: UndoResult;
  readonly log: LogResult;
}

export async function executeUndo(
  backend: Backend,
  plan: UndoPlan,
  log: AuditLog,
  operator: Operator,
  signal: AbortSignal,
): Promise<UndoReport> {
  const { logged, probe, restoration } = plan;
  requireUnrefused(plan.refusedBy);
  const begun =
    restoration.obstacle ??
    (await changedServer(backend, probe, signal)) ??
    (await recordIntent(log, {
      ...requestFacts(plan, operator),
      lock: logged.lock,
      undoes: logged.place,
    }));
  if ('outcome' in begun) return { result: begun, log: { kind: 'not-begun' } };
  try {
    const applied = withLasting(await queryOnce(() => restoration.apply()), logged);
    const result = await namingHolder(applied, backend, plan.request, signal);
    return { result, log: await begun.record(result.outcome, result) };
  } catch (error) {
    await begun.record('interrupted');
    throw error;
  }
}

/** Checks a live cluster before the first fault: it is whole, it suits the faults, and there is a way back. */
import { isDeepStrictEqual } from 'node:util';
import { amount } from '../../base/domain/amount.ts';
import { exactDuration, formatDuration } from '../../base/domain/duration.ts';
import { UsageError } from '../../base/domain/errors.ts';
import { untilAborted } from '../../base/domain/waiting.ts';
import type { LivePermissions } from '../drivers/live-permissions.ts';
import { pollHealth, type ServerSource } from '../drivers/server-source.ts';
import type { LiveFinding } from '../live/permission.ts';
import { problemTexts, type ClusterHealth, type Member } from '../protocol/cluster-access.ts';
import type { Hazard } from '../protocol/survival.ts';
import type { FaultOn } from './fault.ts';
import type { OutagePlan } from './outage-plan.ts';
import {
  customFaultOf,
  isInjection,
  isRecovery,
  type RecoveryAction,
} from '../fault-table/server-command.ts';
import { isDenial } from '../drivers/server-command.ts';
import { packageFile } from '../../base/platform/package-files.ts';

export function readHealth(
  { access, target, members }: ServerSource,
  withinMs: number,
  signal: AbortSignal,
): Promise<ClusterHealth> {
  return untilAborted(
    pollHealth(() => access.health(target, members), withinMs, signal),
    signal,
  );
}

export function wholeFinding({ members }: ServerSource, health: ClusterHealth): LiveFinding {
  const guard = 'cluster-whole';
  const count = members.length + (health.hiddenReplicas ?? 0);
  if (health.problems.length === 0)
    return { guard, state: 'ok', text: `${amount(count, 'server')}, all answering and in sync` };
  const remedy = 'repair the cluster; no fault is injected while a server is down or behind';
  return { guard, state: 'refused', text: problemTexts(health).join('; '), remedy };
}

/** The first hazard of this kind, with the name of its scenario or trial. */
function hazardIn({ sequences }: OutagePlan, kind: Hazard['kind']): Hazard | undefined {
  return sequences
    .flatMap(({ name, hazards }) =>
      hazards.map((one) => ({ ...one, reason: `${name}: ${one.reason}` })),
    )
    .find((hazard) => hazard.kind === kind);
}

/** Unknown if a member or a quorum rule is not understood. */
export function membershipFinding({ voters }: ClusterHealth, plan: OutagePlan): LiveFinding {
  const guard = 'membership';
  const rule = hazardIn(plan, 'unknown');
  if (voters.kind !== 'known') {
    const text = [`a member may be down: ${voters.reason}`, rule?.reason ?? []].flat().join('; ');
    const { remedy } = voters;
    return { guard, state: 'unknown', text, ...(remedy !== undefined && { remedy }) };
  }
  if (rule !== undefined)
    return { guard, state: 'unknown', text: rule.reason, remedy: rule.remedy };
  const { length } = voters.value;
  const text =
    length === 0
      ? 'the servers hold no elections'
      : `the cluster reports ${amount(length, 'voter')}`;
  return { guard, state: 'ok', text };
}

/** Empty if every fault leaves the cluster a quorum. */
export function quorumFindings(plan: OutagePlan): readonly LiveFinding[] {
  const hazard = hazardIn(plan, 'no-quorum');
  if (hazard === undefined) return [];
  return [{ guard: 'quorum', state: 'refused', text: hazard.reason, remedy: hazard.remedy }];
}

/** The commands that undo the plan. Each is tried on every server, because the roles change. */
export function recoveryActions({ sequences }: OutagePlan): readonly RecoveryAction[] {
  const planned = sequences.flatMap(({ actions }) => actions.map(({ action }) => action));
  return [...new Set(planned.filter(isRecovery))].sort();
}

/** Empty unless the kill of a primary risks more data than the context accepts. */
export function dataFindings(plan: OutagePlan): readonly LiveFinding[] {
  const hazard = hazardIn(plan, 'loses-data');
  if (hazard === undefined) return [];
  return [{ guard: 'way-back', state: 'refused', text: hazard.reason, remedy: hazard.remedy }];
}

/** The primaries come last, so that the replicas show first whether `start` restarts a server. */
export function inCheckOrder(members: readonly Member[], plan: OutagePlan): readonly Member[] {
  const rank = ({ name }: Member): number => Number(plan.copiedPrimaries.includes(name));
  return members.toSorted((a, b) => rank(a) - rank(b));
}

/** Runs each recovery command against its healthy server, where it must exit 0 and do no harm. */
export async function tryRecoveryCommands(
  source: ServerSource,
  plan: OutagePlan,
  signal: AbortSignal,
): Promise<LiveFinding> {
  const guard = 'way-back';
  const { access, target } = source;
  const actions = recoveryActions(plan);
  const failures: string[] = [];
  let restarts = false;
  for (const member of inCheckOrder(source.members, plan)) {
    // A primary that restarts without its data would empty its replicas.
    if (restarts && plan.copiedPrimaries.includes(member.name)) break;
    const idBefore = await access.identify?.(target, member.endpoint);
    for (const action of actions)
      failures.push(...(await untilAborted(tryCommand(source, member, action), signal)));
    // A command that restarts its server must not be tried on the next one meanwhile.
    const whole = wholeFinding(source, await readHealth(source, source.recoveryMs, signal));
    if (whole.state !== 'ok')
      return { ...whole, text: `after the commands of ${member.name}: ${whole.text}` };
    restarts ||= (await access.identify?.(target, member.endpoint)) !== idBefore;
  }
  const tried = restarts ? 'and restarted a replica, so no primary was tried' : 'for every server';
  if (failures.length === 0)
    return { guard, state: 'ok', text: `${actions.join(' and ')} exited 0 ${tried}` };
  const example = failures.some((one) => one.startsWith('"thaw"'))
    ? ', as in: [ "$(docker inspect -f {{.State.Paused}} NAME)" = false ] || docker unpause NAME'
    : '';
  const remedy = `correct the command: an undo must also exit 0 if the server is healthy${example}`;
  return { guard, state: 'refused', text: failures.join('; '), remedy };
}

interface PlannedFaults {
  readonly faults: readonly FaultOn<never>[];
  readonly plan: OutagePlan;
  readonly health: ClusterHealth;
  readonly detectionMs: number | undefined;
}

/** @throws {UsageError} `fault-unavailable` if servers would go down for a fault that cannot work */
export function requireSuitable(
  source: ServerSource,
  permissions: LivePermissions,
  planned: PlannedFaults,
): void {
  const hazard = hazardIn(planned.plan, 'no-failover');
  if (hazard !== undefined) {
    throw new UsageError(`no fault was injected: ${hazard.reason}`, {
      code: 'fault-unavailable',
      hint: hazard.remedy,
    });
  }
  const obstacles = [
    ...serverObstacles(source, permissions, planned),
    ...failoverObstacles(source, planned),
  ];
  if (obstacles.length === 0) return;
  throw new UsageError(`no fault was injected: ${obstacles.join('; ')}`, {
    code: 'fault-unavailable',
    hint: `change context ${permissions.context ?? ''} in the config file (${packageFile('docs/reference/server-faults.md')})`,
  });
}

function* serverObstacles(
  { members, target }: ServerSource,
  { servers }: LivePermissions,
  { plan, health }: PlannedFaults,
): Generator<string> {
  const unlisted = members.filter(({ name }) => !servers.some((one) => one.name === name));
  const actions = plan.sequences.flatMap((sequence) =>
    sequence.actions.map(({ action }) => action),
  );
  const needsCommands = actions.some((one) => isInjection(one) && customFaultOf(one) === undefined);
  if (needsCommands && unlisted.length > 0)
    yield `add ${unlisted.map(({ name }) => name).join(', ')} to \`servers\`, because any server can become the primary`;
  const { hiddenReplicas = 0 } = health;
  if (actions.includes('freeze') && hiddenReplicas > 0)
    yield `the primary has ${amount(hiddenReplicas, 'replica')} that \`servers\` does not list`;
  const fixed = members.find(({ endpoint }) => isDeepStrictEqual(endpoint, target.endpoints[0]));
  if (fixed !== undefined && actions.includes('promote'))
    yield `the target is the address of ${fixed.name}, so clients would not find a promoted replica: use an address that \`promote\` moves`;
}

function* failoverObstacles(
  { recoveryMs }: ServerSource,
  { faults, plan, health, detectionMs = 0 }: PlannedFaults,
): Generator<string> {
  for (const { name, needsReplica, replacesPrimary } of faults) {
    // A primary that is frozen before its kill has to be replaced too.
    if (needsReplica !== true && plan.trialReplica === undefined) continue;
    if (needsReplica === true && health.replicaSet?.replicas[0] === undefined)
      yield `${name} requires a replica under \`servers\``;
    if (replacesPrimary === true && detectionMs >= recoveryMs)
      yield `a failover begins only after ${formatDuration(detectionMs)}, but ${name} waits ${formatDuration(recoveryMs)}: set \`recovery: ${exactDuration(3 * detectionMs)}\``;
  }
}

/** @returns what went wrong. The proof of a custom fault must fail on a server that does not have the fault. */
async function tryCommand(
  source: ServerSource,
  member: Member,
  undo: RecoveryAction,
): Promise<readonly string[]> {
  const ran = await source.act(undo, member);
  const failures = ran === undefined ? [] : [`"${undo}" of ${member.name} failed: ${ran}`];
  const fault = customFaultOf(undo);
  if (fault === undefined) return failures;
  const failure = await source.act(`proof ${fault}`, member);
  if (failure !== undefined && isDenial(failure)) return failures;
  return [
    ...failures,
    `after "${undo}", the "proof" of ${member.name} must exit with a code from 1 to 125 (found: ${failure ?? 'exit code 0'})`,
  ];
}

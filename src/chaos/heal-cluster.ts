/** Checks and repairs the cluster of a context. The journal of the run that broke it may be on another machine. */
import { stateBefore, type RecoveryAction } from '../domain/run/server-command.ts';
import { pollHealth, type ServerSource } from './drivers/server-source.ts';
import { isAffected } from './drivers/server-state.ts';
import { problemTexts } from './protocol/cluster-access.ts';

/**
 * Changes nothing. @returns what keeps the cluster from being whole
 * @param faults the names of the context's own faults, whose `proof` is run
 */
export async function clusterProblems(
  source: ServerSource,
  faults: readonly string[],
  withinMs: number,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { access, target, members } = source;
  const health = await pollHealth(() => access.health(target, members), withinMs, signal);
  const problems = [...problemTexts(health)];
  for (const member of members) {
    for (const undo of faults.map(endOf)) {
      if ((await isAffected(source, member, undo)) !== false)
        problems.push(`${member.name} may be ${stateBefore(undo)}`);
    }
  }
  return problems;
}

function endOf(fault: string): RecoveryAction {
  return `end ${fault}`;
}

/**
 * Runs the commands that undo a fault. `start` runs only for a silent server, because it may restart
 * a healthy one. @returns one line for each command
 */
export async function undoEverything(
  source: ServerSource,
  faults: readonly string[],
): Promise<readonly string[]> {
  const actions = [...faults.map(endOf), 'rejoin', 'thaw', 'start'] as const;
  const lines: string[] = [];
  // All at once, because an etcd member answers only when it has a quorum.
  await Promise.all(
    source.members.map(async (member) => {
      for (const action of actions.filter((one) => source.can(one))) {
        if (action === 'start' && (await isAffected(source, member, action)) === false) continue;
        const failure = await source.act(action, member);
        lines.push(
          `"${action}" of ${member.name} ${failure === undefined ? 'ran' : `failed: ${failure}`}`,
        );
      }
    }),
  );
  return lines;
}

/** Checks and repairs the cluster of a context. The journal of the run that broke it may be on another machine. */
import { stateBefore, type RecoveryAction } from './fault-table/server-command.ts';
import { restoreCluster, type RestoreRequest, type Suspect } from './drivers/restore.ts';
import type { ServerSource } from './drivers/server-source.ts';
import { isAffected, isAnswering } from './drivers/server-state.ts';
import { checkAnyWitness, dataLoss, readStopped, recordStopped } from './drivers/witness.ts';
import { MarkerClaim } from './live/marker-claim.ts';
import { problemTexts, type HealthProblem, type Member } from './protocol/cluster-access.ts';
import type { ChaosSystems } from './protocol/systems.ts';

export interface ClusterRepair {
  /** Empty if the cluster is whole. */
  readonly problems: readonly string[];
  readonly safeSteps: readonly string[];
}

/**
 * Changes nothing. @returns what keeps the servers from being whole
 * @param faults the names of the context's own faults, whose `proof` is run
 */
export async function clusterProblems(
  source: ServerSource,
  faults: readonly string[],
): Promise<readonly HealthProblem[]> {
  const { access, target, members } = source;
  const health = await access.health(target, members);
  const problems = [...health.problems, ...(health.strays ?? [])];
  for (const member of members) {
    for (const undo of faults.map(endOf)) {
      if ((await isAffected(source, member, undo)) !== false)
        problems.push({ subject: member.name, text: `may be ${stateBefore(undo)}` });
    }
  }
  return problems;
}

/** What can be said about a cluster whose servers answer and are in sync. */
export interface ClusterEvidence {
  readonly problems: readonly string[];
  /** Empty if the cluster is whole, or has problems. */
  readonly unchecked: readonly string[];
}

/** Reads the servers and the data. Changes nothing. @throws {FencepostError} */
export async function readEvidence(source: ServerSource): Promise<ClusterEvidence> {
  const {
    problems,
    strays = [],
    voters,
  } = await source.access.health(source.target, source.members);
  const found = [...problems, ...strays];
  const isKept = found.length === 0 ? await checkAnyWitness(source) : undefined;
  if (isKept === false) found.push(dataLoss);
  if (found.length > 0) return { problems: problemTexts({ problems: found }), unchecked: [] };
  const unchecked = [
    ...(isKept === undefined ? ['its data, because no run has left a witness there'] : []),
    ...(voters.kind === 'known' ? [] : [`its other members, because ${voters.reason}`]),
  ];
  return { problems: [], unchecked };
}

function endOf(fault: string): RecoveryAction {
  return `end ${fault}`;
}

interface ClusterHealing {
  /** The names of the context's own faults. */
  readonly faults: readonly string[];
  /** The servers that the user wants started, whoever has stopped them. */
  readonly starts: readonly string[];
  readonly signal: AbortSignal;
  readonly onNote: (note: string) => void;
}

/** Without a journal, any fault may be acting on any server. One that is down may be under maintenance. */
function suspectsOn(source: ServerSource, { faults, starts }: ClusterHealing): readonly Suspect[] {
  const undos = [...faults.map(endOf), 'rejoin', 'thaw', 'start'] as const;
  const whyNotOurs = async (member: Member): Promise<string | undefined> => {
    if (starts.includes(member.name)) return undefined;
    const stopped = await readStopped(source, [member]);
    if (stopped?.length === 1) return undefined;
    const reason = stopped ? 'no run has stopped it' : 'the cluster cannot say who stopped it';
    return `${reason}; to start it, add --start ${member.name}`;
  };
  return source.members.flatMap((member) =>
    undos
      .filter((undo) => source.can(undo))
      .map((undo) => ({ member, undo, isGuess: true, whyNotOurs: () => whyNotOurs(member) })),
  );
}

/** A server that is back may later be stopped on purpose. */
async function forgetStarted(source: ServerSource): Promise<void> {
  const stopped = (await readStopped(source, source.members)) ?? [];
  const areBack = await Promise.all(stopped.map((member) => isAnswering(source, member)));
  if (!areBack.includes(true)) return;
  const names = stopped.filter((_, at) => areBack[at] === false).map(({ name }) => name);
  await recordStopped(source, names);
}

/**
 * Restores a cluster without a journal.
 * @throws {TargetError} `target-in-use`
 */
export async function healCluster(
  systems: ChaosSystems,
  source: ServerSource,
  healing: ClusterHealing,
): Promise<ClusterRepair> {
  const { target, recoveryMs } = source;
  const { faults, signal, onNote } = healing;
  const claim = new MarkerClaim(systems, target, { recoveryMs, signal, onNote });
  const commandFailures: string[] = [];
  const request: Omit<RestoreRequest, 'suspects'> = {
    takeMarker: claim.take,
    whole: {
      readProblems: () => clusterProblems(source, faults),
      isDataKept: async () => (await checkAnyWitness(source)) !== false,
    },
    onCommand(action, { name }, failure) {
      if (failure === undefined) onNote(`"${action}" of ${name} ran`);
      else commandFailures.push(`"${action}" of ${name} failed: ${failure}`);
    },
    onRepair({ text }) {
      onNote(`asked the cluster to ${text}`);
    },
    onNote,
    signal,
  };
  try {
    await claim.take();
    const isWhole = (await clusterProblems(source, faults)).length === 0;
    const suspects = isWhole ? [] : suspectsOn(source, healing);
    const { failures, problems, safeSteps } = await restoreCluster(
      { ...source, isGuessing: true },
      { ...request, suspects },
    );
    if (await claim.take()) await forgetStarted(source);
    const texts = [...failures.map(({ message }) => message), ...problemTexts({ problems })];
    // A thaw of a dead server may fail without harm.
    if (texts.length > 0) for (const failure of commandFailures) onNote(failure);
    return { problems: texts, safeSteps };
  } finally {
    await claim.release();
  }
}

/** `run core`: the built-in scenarios for the situations that every lock must survive. */
import type { RunReport } from './run-report.ts';

export const coreName = 'core';

export interface CoreSituation {
  readonly title: string;
  readonly scenario: string;
}

const takeover = {
  title: 'pause, expiry, takeover, resumption',
  scenario: 'paused-holder-resumes',
};
const replicaLoss = { title: 'replica loss', scenario: 'replica-lost' };
const primaryLoss = { title: 'primary loss', scenario: 'primary-lost-unreplicated' };
const leaderLoss = { title: 'leader loss', scenario: 'leader-changed' };

export const coreScenarios: readonly string[] = [
  takeover,
  replicaLoss,
  primaryLoss,
  leaderLoss,
].map(({ scenario }) => scenario);

/** A system has either a primary or an elected leader. */
export function coreSituations(kind: string | undefined): readonly CoreSituation[] {
  const hasLeader = kind === 'etcd' || kind === 'zookeeper';
  return [takeover, replicaLoss, hasLeader ? leaderLoss : primaryLoss];
}

type Named = readonly { readonly scenario: string }[];

/** Whether a plan or a report has exactly the core scenarios, however the user named them. */
export function isCoreRun({
  cells,
  notApplicable,
  shard,
}: {
  readonly cells: Named;
  readonly notApplicable: Named;
  readonly shard?: object | undefined;
}): boolean {
  const names = new Set([...cells, ...notApplicable].map(({ scenario }) => scenario));
  return (
    shard === undefined &&
    names.size === coreScenarios.length &&
    coreScenarios.every((name) => names.has(name))
  );
}

/** Drops the entries of the scenario that a system has no need for, because its counterpart fits. */
export function withoutCounterparts(report: RunReport): RunReport {
  if (!isCoreRun(report)) return report;
  const notApplicable = report.notApplicable.filter(({ scenario, column }) =>
    coreSituations(kindOfColumn(report, column)).some((one) => one.scenario === scenario),
  );
  return { ...report, notApplicable };
}

export function kindOfColumn({ cells }: RunReport, column: string): string | undefined {
  return cells.find((cell) => cell.column === column && cell.kind !== undefined)?.kind;
}

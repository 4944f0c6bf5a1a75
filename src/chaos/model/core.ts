/** `run core`: the situations that every lock must survive, whatever the work under it. */
import type { CellReport, RunReport } from './run-report.ts';

export const coreName = 'core';

export const coreFaults = [
  'pause',
  'lose-replica',
  'lose-server',
  'lose-primary',
  'change-leader',
  'lose-vote',
] as const;
export type CoreFault = (typeof coreFaults)[number];

export interface CoreSituation {
  readonly fault: CoreFault;
  readonly title: string;
  /** The built-in scenario that has this situation with the default work. */
  readonly scenario: string;
}

export const coreSituations: Readonly<Record<CoreFault, CoreSituation>> = {
  pause: { fault: 'pause', title: 'pause', scenario: 'paused-holder-resumes' },
  'lose-replica': { fault: 'lose-replica', title: 'replica loss', scenario: 'replica-lost' },
  'lose-primary': {
    fault: 'lose-primary',
    title: 'primary loss',
    scenario: 'primary-lost-unreplicated',
  },
  'change-leader': { fault: 'change-leader', title: 'leader loss', scenario: 'leader-changed' },
  'lose-server': { fault: 'lose-server', title: 'server loss', scenario: 'redlock-server-lost' },
  'lose-vote': { fault: 'lose-vote', title: 'empty restart', scenario: 'redlock-vote-lost' },
};

/** How the servers of a lock depend on each other. A single server counts as a primary. */
export type ServerLayout = 'primary' | 'leader' | 'independent';

const faultsByLayout: Readonly<Record<ServerLayout, readonly CoreFault[]>> = {
  primary: ['pause', 'lose-replica', 'lose-primary'],
  leader: ['pause', 'lose-replica', 'change-leader'],
  independent: ['pause', 'lose-server', 'lose-vote'],
};

/** The default work loses the primary once more, with tokens from the database, to test the advice. */
export const databaseTokenScenario = 'fence-survives-primary';

/** The built-in scenarios that `run core` runs without a file. */
export const defaultWorkScenarios: readonly string[] = [
  ...Object.values(coreSituations).map(({ scenario }) => scenario),
  databaseTokenScenario,
];

export function isCoreFault(fault: string | undefined): fault is CoreFault {
  return coreFaults.some((one) => one === fault);
}

/** The head of a fault's column in the table of invariants. */
export function faultTitle(fault: string): string {
  return isCoreFault(fault) ? coreSituations[fault].title : fault;
}

/** The three columns of the table. */
export function coreSituationsOn(layout: ServerLayout): readonly CoreSituation[] {
  return faultsByLayout[layout].map((fault) => coreSituations[fault]);
}

/** The fault that has the column of this one in the table of another layout. Undefined if it fits that layout itself. */
export function counterpartOf(fault: CoreFault, layout: ServerLayout): CoreFault | undefined {
  const column = Math.max(...Object.values(faultsByLayout).map((faults) => faults.indexOf(fault)));
  const fitting = faultsByLayout[layout][column];
  return fitting === fault ? undefined : fitting;
}

/** A single shard has only a part of the table. */
export function isCoreRun({
  isCore,
  shard,
}: {
  readonly isCore?: true | undefined;
  readonly shard?: object | undefined;
}): boolean {
  return isCore === true && shard === undefined;
}

/** Drops the entries of the default work that a system has no need for, because a counterpart fits. */
export function withoutCounterparts(report: RunReport): RunReport {
  if (!isCoreRun(report)) return report;
  const notApplicable = report.notApplicable.filter(({ scenario, column }) => {
    const fitting = coreSituationsOn(columnLayout(report.cells, column));
    const situation = Object.values(coreSituations).find((one) => one.scenario === scenario);
    return situation === undefined
      ? scenario !== databaseTokenScenario
      : fitting.includes(situation);
  });
  return { ...report, notApplicable };
}

export function columnLayout(cells: readonly CellReport[], column: string): ServerLayout {
  const own = cells.filter((cell) => cell.column === column);
  if (own.some(({ hasLeader }) => hasLeader === true)) return 'leader';
  return own.some(({ isIndependent }) => isIndependent === true) ? 'independent' : 'primary';
}

/** `run core`: the situations that every lock must survive, whatever the work under it. */
import type { CellReport, RunReport } from './run-report.ts';

export const coreName = 'core';

export const coreFaults = ['pause', 'lose-replica', 'lose-primary', 'change-leader'] as const;
export type CoreFault = (typeof coreFaults)[number];

export interface CoreSituation {
  readonly fault: CoreFault;
  readonly title: string;
  /** Its name with the default work. It has the faults of the built-in scenario of that name. */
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
};

/** The default work loses the primary once more, with tokens from the database, to test the advice. */
export const databaseTokenScenario = 'fence-survives-primary';

export function isCoreFault(fault: string | undefined): fault is CoreFault {
  return coreFaults.some((one) => one === fault);
}

/** The head of a fault's column in the table of invariants. */
export function faultTitle(fault: string): string {
  return isCoreFault(fault) ? coreSituations[fault].title : fault;
}

/** A system has either a primary or an elected leader. */
export function coreSituationsOn(hasLeader: boolean): readonly CoreSituation[] {
  const counterpart = hasLeader ? 'lose-primary' : 'change-leader';
  return Object.values(coreSituations).filter(({ fault }) => fault !== counterpart);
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
    const fitting = coreSituationsOn(columnHasLeader(report.cells, column));
    const situation = Object.values(coreSituations).find((one) => one.scenario === scenario);
    return situation === undefined
      ? scenario !== databaseTokenScenario
      : fitting.includes(situation);
  });
  return { ...report, notApplicable };
}

export function columnHasLeader(cells: readonly CellReport[], column: string): boolean {
  return cells.some((cell) => cell.column === column && cell.hasLeader === true);
}

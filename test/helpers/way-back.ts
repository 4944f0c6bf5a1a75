/**
 * The table with which fencepost chaos-tests itself, on a simulated cluster and on real ones. Each
 * fault is stopped after each journal entry and server command, and each ending is applied there.
 */
import type { LivePermissions } from '../../src/chaos/drivers/live-permissions.ts';
import { customFault } from '../../src/chaos/server-faults/custom.ts';
import { whyUnavailable, type FaultOptions } from '../../src/chaos/server-faults/fault.ts';
import { faultsWhere, traitsOf } from '../../src/chaos/fault-table/table.ts';
import type { TargetKind } from '../../src/base/domain/target.ts';
import type { Fault } from '../../src/scenario-run/faults/fault.ts';
import { catalog } from './chaos.ts';

/** From then on, a supervisor restarts every dead server after this time. */
export const supervisorDelaysMs = {
  'supervisor-0s': 0,
  'supervisor-10s': 10_000,
  'supervisor-40s': 40_000,
} as const;

export const endings = [
  'supervisor-0s',
  'supervisor-10s',
  'supervisor-40s',
  'no-failover',
  'deadline',
  'sigterm',
  'kill-9',
  'lost-runner',
  'second-run',
  'failed-disk',
  'lost-state',
] as const;
export type Ending = (typeof endings)[number] | 'none';

/**
 * What can happen to one command of the context. It takes effect just before its time limit, or after
 * it. It fails until the run has ended. Or from then on, a server that reports a log restarts empty.
 */
export const mishaps = ['late', 'after-limit', 'keeps-failing', 'comes-back-empty'] as const;
export type Mishap = (typeof mishaps)[number];

/** A command has 60 s. */
export const mishapDelaysMs = { late: 50_000, 'after-limit': 85_000 } as const;

/** @returns the same action for each ending that starts a supervisor */
export function supervisorEndings<T>(start: (delayMs: number) => T) {
  const entries = Object.entries(supervisorDelaysMs).map(([name, ms]) => [name, start(ms)]);
  return Object.fromEntries(entries) as Record<keyof typeof supervisorDelaysMs, T>;
}

/** The faults that act on a server itself, and not only on the record or the connections of a worker. */
export const serverFaultNames = faultsWhere(({ servers }) => servers?.needsServers !== undefined);

export interface Subject {
  readonly name: string;
  /** The fault comes last, after the one that prepares it. */
  readonly steps: readonly { readonly fault: Fault; readonly options: FaultOptions }[];
}

/** Every fault of the table that can run on this live target, and the context's own. */
export async function subjectsOn(kind: TargetKind, live: LivePermissions): Promise<Subject[]> {
  const protocol = await catalog.openProtocol('unfenced', kind);
  const place = { support: catalog.supportOf(kind), protocol, kind, live };
  const stepOf = (fault: Fault | undefined) => {
    if (fault === undefined) throw new Error('a row of the table of faults has no implementation');
    return { fault, options: fault.options.safeParse({}).success ? {} : { for: '1s' } };
  };
  const builtIn = serverFaultNames.map((name) => ({
    name,
    steps: [traitsOf(name).servers?.preparedBy ?? [], name]
      .flat()
      .map(catalog.findFault)
      .map(stepOf),
  }));
  const own = live.faults.map((one) => ({ name: one.name, steps: [stepOf(customFault(one))] }));
  return [...builtIn, ...own].filter(({ steps }) =>
    steps.every(({ fault, options }) => whyUnavailable(fault, place, options) === undefined),
  );
}

/** What is seen after a case, without any code of the product. */
export interface Aftermath {
  /** On every server of a whole cluster, and otherwise on one server of each replica set. */
  readonly hasCanary: boolean;
  readonly isWhole: boolean;
  readonly changedSettings: readonly string[];
  /** Of the last command that had to leave the cluster whole: the run or `heal`. */
  readonly exitCode: number;
  readonly lastLine: string;
  /** Two runs had faults on the cluster at the same time. */
  readonly didOverlap?: boolean;
}

const admitsDamage = /not undone|NOT WHOLE|NOT CHECKED|LOST DATA|fix the cause/;

/** The one oracle. Empty if the case is right. */
export function objections(seen: Aftermath): string[] {
  const { hasCanary, isWhole, changedSettings, exitCode, lastLine, didOverlap } = seen;
  const rules: [boolean, string][] = [
    [hasCanary, 'the canary data is gone'],
    [isWhole || exitCode === 7, `the cluster is not whole, but the exit code is ${exitCode}`],
    [changedSettings.length === 0, `settings have changed: ${changedSettings.join(', ')}`],
    [admitsDamage.test(lastLine) === (exitCode === 7), `exit code ${exitCode} with: ${lastLine}`],
    [
      lastLine.includes('LOST DATA') !== hasCanary,
      `the last line is wrong about data: ${lastLine}`,
    ],
    [didOverlap !== true, 'a second run injected a fault meanwhile'],
  ];
  return rules.flatMap(([holds, objection]) => (holds ? [] : objection));
}

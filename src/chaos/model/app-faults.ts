/** How `fencepost test` selects and varies its faults. `chaos/fault-table` declares them. */
import { appFaultNames, isCustomFault, testTraitsOf } from '../fault-table/table.ts';
import type { CustomFault } from '../fault-table/server-command.ts';

/** One of `appFaultNames`, or a fault of a context. */
export type AppFaultName = string;

/** In `--fault`, `faults:` and `under`, it selects every fault that applies. */
export const allFaults = 'all';

/** The names by which `under` and `tolerate` can refer to a fault. */
export function namesOfFault(fault: AppFaultName): readonly string[] {
  return [fault, testTraitsOf(fault).formOf ?? []].flat();
}

/** In `tolerate`, it stands for every fault in which a running holder loses its lock. */
export const lostLock = 'lost-lock';

export function losesLock(fault: AppFaultName): boolean {
  return ['lost-lease', 'failover'].includes(testTraitsOf(fault).need);
}

/** The line of the application file that accepts the violations of one bug. */
export function tolerateLine(invariants: readonly string[], fault: AppFaultName): string {
  const names = [...new Set(invariants)].map((name) =>
    /^[\w.-]+$/.test(name) ? name : JSON.stringify(name),
  );
  const invariant = names.length === 1 ? names.join('') : `[${names.join(', ')}]`;
  return `tolerate: [{ invariant: ${invariant}, fault: ${fault}, reason: WHY }]`;
}

/** The key of a `serial` invariant that leaves out these tables, columns or keys. */
export function ignoreLine(names: readonly string[]): string {
  const entries = names.map((name) => (/^[\w.]+$/.test(name) ? name : JSON.stringify(name)));
  return `ignore: [${[...new Set(entries)].join(', ')}]`;
}

/** Whether a `serial` invariant is checked under this fault. */
export function isUnder({ under }: { readonly under: readonly string[] }, fault: string): boolean {
  return [allFaults, ...namesOfFault(fault)].some((name) => under.includes(name));
}

/** The faults that `test` can run. A built-in name keeps its meaning, even if a context uses it. */
export function appFaultsWith(defined: readonly CustomFault[] = []): readonly AppFaultName[] {
  const custom = defined
    .map(({ name }) => name)
    .filter((name) => isCustomFault(name) && name !== allFaults);
  return [...appFaultNames, ...new Set(custom)];
}

/** A fault that `all` or the default includes, but that does not apply to the test. */
export interface SkippedFault {
  readonly fault: AppFaultName;
  readonly reason: string;
  /** An opt-in or a command of the context would let it run. Absent in older reports. */
  readonly lacksPermission?: boolean | undefined;
  /** The lock system or the program cannot have this fault, so its absence is no gap. */
  readonly isInapplicable?: true | undefined;
}

export const trialVariants = [
  'real-pause',
  'same-process',
  'gives-up',
  'in-sequence',
  'expired',
  'replicated',
  'long-wait',
  'wait-timeout',
  'session-ends',
  'rival-leaves',
  'disconnected',
  'early-release',
  'holder-delay',
  'holder-error',
  'holder-lost-reply',
  'waiter-delay',
  'waiter-error',
  'waiter-lost-reply',
] as const;
export type TrialVariant = (typeof trialVariants)[number];

export const variantTexts: Readonly<Record<TrialVariant, string>> = {
  'real-pause': 'in real time',
  'same-process': 'in one process',
  'gives-up': 'until B gives up',
  'in-sequence': 'B begins after A has finished',
  expired: 'after its lease',
  replicated: 'after the lock was replicated',
  'long-wait': 'for longer than a lease',
  'wait-timeout': 'until its timeout',
  'session-ends': "B's session ends",
  'rival-leaves': 'a waiter ahead leaves',
  disconnected: 'B is disconnected',
  'early-release': 'A releases as B begins to wait',
  'holder-delay': 'a renewal arrives after the takeover',
  'holder-error': 'A gets an error',
  'holder-lost-reply': 'A loses a reply',
  'waiter-delay': 'B is delayed until the release',
  'waiter-error': 'B gets an error',
  'waiter-lost-reply': 'B loses a reply',
};

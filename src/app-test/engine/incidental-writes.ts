/** Guesses which data of a timer is no part of its work. A difference in that data alone is inconclusive. */
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import type { WrittenObject } from '../../chaos/proxy/facts.ts';
import { maskName } from '../../chaos/proxy/mask.ts';
import type { IncidentalReason, TickCycle } from '../instance/cycle.ts';
import { profileFor, type TimingProfile } from '../instance/profile.ts';
import type { Exchange } from '../traffic/trace.ts';
import { isTransactionControl } from '../traffic/transactions.ts';
import type { Instance } from '../instance/instance.ts';
import type { Testbed } from '../testbed/testbed.ts';
import type { LockModel } from './lock-model.ts';
import { otherSections } from './other-sections.ts';
import type { SerialRuns } from './serial-runs.ts';
import { redactor } from '../../base/domain/redactor.ts';

/** Stands for the tables that a stored function may write. */
const anyTable = '*';

export function writtenBy(exchanges: readonly Exchange[]): readonly WrittenObject[] {
  const objects = exchanges.flatMap(
    ({ request: { access, http, sql, text, effect } }): readonly WrittenObject[] => {
      if (effect !== 'write') return [];
      if (http !== undefined) return [{ name: text }];
      return [...(access?.writes ?? []), ...(sql && access?.opaque ? [{ name: anyTable }] : [])];
    },
  );
  return [...new Map(objects.map((one) => [JSON.stringify(one), one])).values()];
}

export function tickCyclesOf(profile: TimingProfile | undefined): readonly TickCycle[] {
  return [profile?.cycle, profile?.b?.cycle].filter((cycle) => cycle?.kind === 'tick');
}

export function incidentalNames(profile: TimingProfile | undefined): readonly string[] {
  const ofTicks = tickCyclesOf(profile).flatMap(({ incidental }) =>
    [...incidental.values()].flatMap((names) => [...names]),
  );
  return [...ofTicks, ...[profile, profile?.b].flatMap((one) => one?.startupData ?? [])];
}

/** The lines for "Not covered". */
export function untestedLockNotes(profile: TimingProfile): readonly string[] {
  const names = tickCyclesOf(profile).flatMap(({ untestedLocks }) => [...untestedLocks]);
  return names.map(
    (name) =>
      `${name} was used like a lock in a trial, but not in the first runs, so it was not tested. If another job takes it, shorten that job's schedule or set lock.name.`,
  );
}

/** Call it before the data of a run is compared. @returns whether anything is left out */
export function leaveOutIncidental(
  { instances, testbed }: { readonly instances: readonly Instance[]; readonly testbed: Testbed },
  { profile, scope, serialRuns }: LockModel & { readonly serialRuns: SerialRuns },
): boolean {
  const written = tickCyclesOf(profile).flatMap((cycle) => cycle.written);
  for (const { name, valve } of instances) {
    const { cycle, acquires } = profileFor(profile, name);
    if (cycle?.kind !== 'tick') continue;
    const { exchanges } = valve.trace;
    const note = (reason: IncidentalReason, sent: readonly Exchange[]): void => {
      const names = getOrInsert(cycle.incidental, reason, () => new Set<string>());
      for (const field of fieldsOutside(writtenBy(sent), written)) names.add(field);
    };
    note('refused-tick', afterRefusals(exchanges, acquires));
    for (const { record, requests, isLockLike } of otherSections(exchanges, acquires)) {
      if (scope.includes(record) || written.some((one) => one.name === maskName(record))) continue;
      if (isLockLike) cycle.untestedLocks.add(redactor.message(testbed.store.nameOf(record)));
      note('other-job', requests);
    }
  }
  const names = incidentalNames(profile);
  serialRuns.leaveOut(names, 'incidental');
  return names.length > 0;
}

/** A tick commits the statement that was refused, or counts the refusal. Neither is work. */
export function mayEndRefusedTick(exchange: Exchange, profile: TimingProfile): boolean {
  const { cycle } = profileFor(profile, exchange.actor);
  if (cycle?.kind !== 'tick') return false;
  return (
    isTransactionControl(exchange) || fieldsOutside(writtenBy([exchange]), cycle.written).length > 0
  );
}

/** The requests between an acquire that found the lock busy and the next acquire. */
export function afterRefusals(
  exchanges: readonly Exchange[],
  acquires: readonly string[],
): readonly Exchange[] {
  let isRefused = false;
  return exchanges.filter(({ signature, busyRecord, lockEffect, isBackground }) => {
    // A tick that fires during the last one is refused by its own instance.
    if (acquires.includes(signature))
      isRefused = !lockEffect && (busyRecord ?? isBackground) !== undefined;
    else if (lockEffect === 'acquire') isRefused = false;
    return isRefused && !acquires.includes(signature);
  });
}

/** As `ignore` names them: the tables and columns of `objects` that none of `usual` writes. */
export function fieldsOutside(
  objects: readonly WrittenObject[],
  usual: readonly WrittenObject[],
): readonly string[] {
  if (usual.some(({ name }) => name === anyTable)) return [];
  return objects.flatMap(({ name, columns = [] }) => {
    const same = usual.filter((one) => one.name === name);
    if (same.length === 0) return name === anyTable ? [] : name;
    const isUsual = (column: string): boolean =>
      same.some((one) => one.columns?.includes(column) ?? true);
    return columns.flatMap((column) => (isUsual(column) ? [] : `${name}.${column}`));
  });
}

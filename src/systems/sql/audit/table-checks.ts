/** Checks of lease tables and their rows. */
import { limit, type Check } from '../../../locks/audit/check.ts';
import { judgeBy, notApplicable, reading } from '../../../locks/audit/readings.ts';
import type { Judgement } from '../../../locks/model/audit/audit-report.ts';
import type { Threshold } from '../../../locks/model/audit/profile.ts';
import { formatDuration } from '../../../base/domain/duration.ts';
import { known, mapKnown, unknown, valueOf, type Known } from '../../../base/domain/known.ts';
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import { identifiesGrant, renewalColumn } from '../backend/row-statements.ts';
import type { LeaseTable } from '../backend/tables.ts';
import type { SqlFacts, TableFacts } from './facts.ts';

/** A problem, or undefined if there is none. */
type Finding = Known<string | undefined>;

const fine: Finding = known(undefined);

/** Any problem fails the check. Otherwise, anything that was not fully read makes it unknown. */
function judgeTables(
  { tables }: SqlFacts,
  wanted: string,
  applies: (table: LeaseTable) => boolean,
  inspect: (facts: TableFacts) => readonly Finding[],
): Judgement {
  const relevant = (valueOf(tables) ?? []).filter(({ table }) => applies(table));
  if (relevant.length === 0 && tables.kind === 'known')
    return notApplicable('no lock table has the columns that this check requires');
  const names = relevant.map(({ table }) => table.name).join(', ');
  const findings = relevant.flatMap(inspect);
  const [problem, ...others] = findings.flatMap((finding) => valueOf(finding) ?? []);
  const catalogue = reading('lease tables', tables, () => names);
  if (problem !== undefined) {
    return judgeBy([catalogue], () => ({
      ok: false,
      found: others.length > 0 ? `${problem}, and ${others.length} more` : problem,
      wanted,
    }));
  }
  const gaps = findings
    .filter(({ kind }) => kind !== 'known')
    .slice(0, 3)
    .map((gap) => reading('rows', gap, () => 'no problem found'));
  return judgeBy([catalogue, ...gaps], () => ({
    ok: true,
    found: `no problems in ${names}`,
    wanted,
  }));
}

function eachRow(
  { held }: TableFacts,
  inspect: (lock: LockSnapshot) => Finding,
): readonly Finding[] {
  return [mapKnown(held, () => undefined), ...(valueOf(held) ?? []).map(inspect)];
}

const isMigration = ({ description }: LeaseTable): boolean => description.migration === true;

const maxTtl: Threshold = {
  name: 'maxTtl',
  unit: 'duration',
  value: 86_400_000,
  about: 'longest lease of a row',
};
const maxAge: Threshold = {
  name: 'maxAge',
  unit: 'duration',
  value: 3_600_000,
  about: 'longest migration',
};

export const boundedLeases: Check<SqlFacts> = {
  id: 'Q01',
  title: 'lease rows expire',
  severity: 'high',
  reads: ['the held rows of each lease table'],
  thresholds: [maxTtl],
  why: 'if the expiry time is missing or far in the future, the lock stays held after its owner dies',
  fix: 'set the expiry in the statement that acquires the row, and renew it during long work',
  judge: ({ server }, limits) =>
    judgeTables(
      server,
      `an expiry within ${formatDuration(limit(limits, maxTtl))}`,
      (table) => !isMigration(table) && renewalColumn(table) === table.columns.expiry,
      (facts) =>
        eachRow(facts, ({ ref, lease }) => {
          if (lease.kind === 'unknown') {
            const { minTtlMs = 0 } = lease;
            return minTtlMs > limit(limits, maxTtl)
              ? known(`row "${ref.name}" expires in at least ${formatDuration(minTtlMs)}`)
              : lease;
          }
          if (lease.kind !== 'ttl') return known(`row "${ref.name}" never expires`);
          return lease.ttlMs > limit(limits, maxTtl)
            ? known(`row "${ref.name}" expires in ${formatDuration(lease.ttlMs)}`)
            : fine;
        }),
    ),
};

export const databaseTime: Check<SqlFacts> = {
  id: 'Q02',
  title: 'clock of lease rows',
  severity: 'high',
  reads: ['the convention and the held rows of each lease table'],
  why: 'if clients write and compare the times, one with a fast clock takes over a live lease',
  fix: 'use the time of the database in lease statements (ShedLock: usingDbTime()), then declare clock: database in a conventions file',
  judge: ({ server }) =>
    judgeTables(
      server,
      "the database's clock",
      (table) => renewalColumn(table) !== undefined,
      (facts) => {
        const {
          name,
          description: { clock },
        } = facts.table;
        const declared =
          clock === undefined
            ? unknown(
                `the rows of ${name} do not show whether their timestamps come from the database clock or a client clock`,
                'check which clock the application uses, and set `clock` in a conventions file',
              )
            : known(clock === 'client' ? `${name} uses the clocks of its clients` : undefined);
        return [
          declared,
          ...eachRow(facts, ({ ref, notes }) => {
            const skew = notes.find(({ code }) => code === 'clock-skew');
            return known(skew && `${ref.name} has ${skew.text}`);
          }),
        ];
      },
    ),
};

export const grantColumns: Check<SqlFacts> = {
  id: 'Q03',
  title: 'columns that identify a grant',
  severity: 'high',
  reads: ['the columns of each lease table'],
  why: 'without an owner column and a timestamp or fencing token column, a release can free a lock that another client has just acquired',
  fix: "add owner, expiry and fence columns; for a library's own table, stop all of its clients before a release, and waive this check",
  judge: ({ server }) =>
    judgeTables(
      server,
      'an owner, and a time or fence',
      () => true,
      ({ table }) => {
        // A release compares the acquisition time, which differs for every grant.
        const { queue, 'row-is-lock': isRowLock } = table.description;
        if ((queue ?? isRowLock) === true && table.columns.acquired !== undefined) return [];
        if (table.columns.owner === undefined) return [known(`${table.name} has no owner column`)];
        return identifiesGrant(table) || renewalColumn(table) !== undefined
          ? []
          : [known(`${table.name} has no time or fence column`)];
      },
    ),
};

export const migrationRows: Check<SqlFacts> = {
  id: 'Q06',
  title: 'migration lock rows',
  severity: 'high',
  reads: ['the row of each migration lock table'],
  thresholds: [maxAge],
  why: 'a killed migration leaves its row set, which blocks every later deployment',
  fix: 'confirm that no migration is running, then use `fencepost release`',
  judge: ({ server }, limits) =>
    judgeTables(
      server,
      `held for at most ${formatDuration(limit(limits, maxAge))}`,
      isMigration,
      (facts) =>
        eachRow(facts, ({ ref, heldForMs }) => {
          if (heldForMs.kind === 'unknown')
            return unknown(
              `${ref.name} is held, and ${heldForMs.reason}`,
              'check whether a migration is running',
            );
          return mapKnown(heldForMs, (ms) =>
            ms > limit(limits, maxAge)
              ? `${ref.name} has been held for at least ${formatDuration(ms)}`
              : undefined,
          );
        }),
    ),
};

/** Presents a claimed row as a lock. */
import { createHash } from 'node:crypto';
import { formatDuration } from '../../../../base/domain/duration.ts';
import { groupBy } from '../../../../base/domain/group-by.ts';
import { known, partial, unknown } from '../../../../base/domain/known.ts';
import { warning, oldHoldMs } from '../../../../locks/model/diagnosis.ts';
import type { LockDetail, OwnerEvidence } from '../../../../locks/model/lock.ts';
import { claimConvention } from '../../../../locks/model/row.ts';
import { stringToText, type Text } from '../../../../base/domain/text.ts';
import { placeInValue } from '../../../../locks/conventions/owner-shape.ts';
import { toIdentityRecord } from '../../../../locks/identity-record.ts';
import type { SqlContext } from '../context.ts';
import {
  ageOfClaim,
  hasFarExpiry,
  isOldClaim,
  readRowClock,
  recentClaimMs,
  durationsOf,
  type RowDurations,
  type ClaimAge,
  type RowClock,
  isOverdue,
} from './ages.ts';
import {
  cellOf,
  claimMarks,
  isCellSet,
  isHandledByPerson,
  isLookupTable,
  progressMarks,
  type Cells,
} from './marks.ts';
import { isTimeField, type ClaimRoles } from './roles.ts';
import { isSecretCell, shownCell, shownPair, type RowImage } from './row-image.ts';
import { withRowView } from './row-view.ts';
import { readPeers } from './samples.ts';
import type { TableField } from './shapes.ts';
import { claimWords } from './vocabulary.ts';
import { atLeast, exactly } from '../../../../locks/model/times.ts';

export interface ClaimTable {
  readonly roles: ClaimRoles;
  readonly peers: readonly Cells[];
  readonly usualMs: number | undefined;
  /** One table can hold jobs of seconds and jobs of hours. */
  readonly durationsByJob: ReadonlyMap<string, RowDurations | undefined>;
  readonly isLookup: boolean;
  readonly clock: RowClock;
}

export interface RowClaim {
  readonly name: Text;
  readonly age: ClaimAge;
  readonly isOld: boolean;
  readonly isOverdue: boolean;
  /** Continues "the row". */
  readonly text: string;
}

export async function readClaimTable(context: SqlContext, roles: ClaimRoles): Promise<ClaimTable> {
  const peers = await readPeers(context, roles);
  const jobs = [...groupBy(peers, (cells) => jobOf(roles, cells))];
  return {
    roles,
    peers,
    usualMs: durationsOf(roles, peers)?.usualMs,
    durationsByJob: new Map(jobs.map(([job, rows]) => [job, durationsOf(roles, rows)])),
    isLookup: isLookupTable(roles, peers),
    clock: await readRowClock(context),
  };
}

function jobOf({ label }: ClaimRoles, cells: Cells): string {
  return cellOf(cells, label) ?? '';
}

export function claimName({ shape, keys }: ClaimRoles, cells: Cells): Text {
  return `${shape.name}:${stringToText(keys.map((field) => cellOf(cells, field)).join('/'))}` as Text;
}

/** @param isForced the operator says that the row is claimed */
export function claimOf(
  { roles, clock, usualMs, durationsByJob, isLookup }: ClaimTable,
  cells: Cells,
  isForced = false,
): RowClaim | undefined {
  const [mark] = claimMarks(roles, cells);
  const age = ageOfClaim(roles, cells, clock);
  if (!isForced && (mark === undefined || isLookup || isNoClaim(roles, cells, age)))
    return undefined;
  const { usualMs: ownUsualMs, longestMs } = durationsByJob.get(jobOf(roles, cells)) ?? {};
  return {
    name: claimName(roles, cells),
    age,
    isOld: isOldClaim(age, ownUsualMs ?? usualMs),
    isOverdue: isOverdue(age, longestMs),
    text: `${labelWords(roles, cells)}has ${markWords(roles, mark, cells)} ${ageWords(age)}${expiryWords(age)}${durationWords(longestMs, usualMs)}`,
  };
}

function isNoClaim(roles: ClaimRoles, cells: Cells, { ttlMs = 0 }: ClaimAge): boolean {
  // An expired row of a lock table still blocks an INSERT.
  const hasExpired = ttlMs < 0 && !roles.rowIsLock && progressMarks(roles, cells).length === 0;
  return hasExpired || (roles.isBusiness && isHandledByPerson(roles, cells));
}

function durationWords(longestMs: number | undefined, othersMs: number | undefined): string {
  if (longestMs !== undefined)
    return `, while finished rows took up to ${formatDuration(longestMs)}`;
  return othersMs === undefined
    ? ''
    : `, while most other jobs took up to ${formatDuration(othersMs)}`;
}

function labelWords(roles: ClaimRoles, cells: Cells): string {
  const { label } = roles;
  return label && isCellSet(cells, label) ? `(${shownPair(roles, label, cells)}) ` : '';
}

function markWords(roles: ClaimRoles, mark: TableField | undefined, cells: Cells): string {
  if (mark === undefined) return 'been in this state';
  if (roles.rowIsLock || mark === roles.setting?.value) return 'existed as a lock';
  return isTimeField(mark) || mark === roles.times.started
    ? `had ${stringToText(mark.name)} set`
    : `had ${shownPair(roles, mark, cells)}`;
}

function ageWords({ heldMs, heartbeatMs = 0, isEstimate }: ClaimAge): string {
  if (heldMs === undefined) return 'for an unknown time';
  const silence =
    heartbeatMs > recentClaimMs ? `, with no heartbeat for ${formatDuration(heartbeatMs)}` : '';
  return `for ${formatDuration(heldMs)}${isEstimate ? ' (time zone assumed)' : ''}${silence}`;
}

function expiryWords({ ttlMs = 0 }: ClaimAge): string {
  return ttlMs > 0 ? `, and expires in ${formatDuration(ttlMs)}` : '';
}

function notesOf(claim: RowClaim): LockDetail['notes'] {
  const { age, isOld, text: words } = claim;
  const text = `possible claim: the row ${words}`;
  if (!isOld) return [{ code: 'recent-claim', severity: 'info', text }];
  const far = hasFarExpiry(age)
    ? [warning('far-expiry', 'the expiry is too far away for a lease')]
    : [];
  const isUnproven = !claim.isOverdue && (age.heldMs ?? Infinity) < oldHoldMs;
  const doubt = 'nothing in the table shows that a healthy worker would have written by now';
  const unproven = isUnproven
    ? [{ code: 'not-overdue', severity: 'info', text: doubt } as const]
    : [];
  return [warning('old-claim', text), ...far, ...unproven];
}

export function claimDetail(
  { clusterId, server }: SqlContext,
  facts: ClaimTable,
  image: RowImage,
  isForced = false,
): LockDetail | undefined {
  const { roles, peers } = facts;
  const claim = claimOf(facts, image.cells, isForced);
  if (claim === undefined) return undefined;
  const { name, age } = claim;
  const token = createHash('sha256')
    .update(JSON.stringify([clusterId, name, image.digest]))
    .digest('hex')
    .slice(0, 12);
  // The token covers the whole row, but without a time in it the next claim can look the same.
  const hasTime =
    heldForMsOf(age).kind !== 'unknown' || (age.ttlMs ?? age.heartbeatMs) !== undefined;
  const marks = hasTime ? undefined : { readAtMs: Date.now() };
  const lock: LockDetail = {
    ref: isForced ? { name, convention: claimConvention } : { name },
    state: 'held',
    recognition: {
      convention: claimConvention,
      title: `possible claim in ${roles.shape.name}`,
      confidence: 'medium',
      candidates: [],
      forced: isForced,
    },
    mode: 'exclusive',
    holders: holdersOf(roles, image),
    lease:
      age.ttlMs !== undefined && age.ttlMs > 0
        ? { kind: 'ttl', ttlMs: age.ttlMs, grantedMs: unknown('the row stores only the expiry') }
        : { kind: 'never' },
    waiters: { kind: 'unknown', reason: 'the table does not record who waits' },
    fence: { kind: 'none' },
    heldForMs: heldForMsOf(age),
    ageSource: 'row',
    bounds: { sinceRenewal: (age.isEstimate ? atLeast : exactly)(age.heartbeatMs) },
    helpers: [],
    notes: notesOf(claim),
    identity: { expect: `s1.${token}`, record: toIdentityRecord({ name }), marks },
    server,
    evidence: [evidenceOf(roles.shape.name, age)],
    facts: { table: roles.shape.name },
  };
  return withRowView(lock, { roles, keys: roles.keys, peers, ...image }, facts.clock.epochMs);
}

function heldForMsOf({ heldMs, isEstimate }: ClaimAge): LockDetail['heldForMs'] {
  if (heldMs === undefined) return unknown('no column shows when the row was claimed');
  return isEstimate
    ? partial(heldMs, "if the row's time is in UTC or in the database's time zone")
    : known(heldMs);
}

/** A worker that takes the row again writes other values, so the digest tells its claims apart. */
function holdersOf(roles: ClaimRoles, { cells, digest }: RowImage): LockDetail['holders'] {
  const owner = (roles.owner && shownCell(roles, roles.owner, cells)) ?? lastWorker(roles, cells);
  return owner === null
    ? unknown('the row does not name its worker')
    : known([
        { owner, place: placeInValue(owner), holds: 1, record: stringToText(digest.slice(0, 8)) },
      ]);
}

/** The last element of a JSON or SQL array. The list counts the attempts, so a release keeps it. */
function lastWorker(roles: ClaimRoles, cells: Cells): Text | null {
  const list = roles.shape.fields.find(({ words }) => claimWords.processList.test(words));
  if (list === undefined || isSecretCell(roles, list, cells)) return null;
  const [, last] = /[[{,] ?"?([^"[\]{},]+)"?[\]}]$/.exec(cellOf(cells, list) ?? '') ?? [];
  return last === undefined ? null : stringToText(last);
}

function evidenceOf(source: string, { heartbeatMs = Infinity }: ClaimAge): OwnerEvidence {
  return heartbeatMs <= recentClaimMs
    ? {
        name: 'heartbeat',
        source,
        points: 'likely-alive',
        finding: known(`the last heartbeat was ${formatDuration(Math.max(0, heartbeatMs))} ago`),
      }
    : {
        name: 'owner-connection',
        source,
        points: 'none',
        finding: unknown('the database cannot show whether the worker is running'),
      };
}

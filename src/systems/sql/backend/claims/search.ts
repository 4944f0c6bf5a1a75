/** Searches every table without a convention for rows that have been claimed for unusually long. */
import { amount } from '../../../../base/domain/amount.ts';
import { valueOf } from '../../../../base/domain/known.ts';
import type { ClaimSearch, PossibleClaims } from '../../../../locks/model/row.ts';
import type { Text } from '../../../../base/domain/text.ts';
import type { ListTally } from '../../../../locks/backend.ts';
import { orUnknown } from '../../client/connection.ts';
import type { SqlContext } from '../context.ts';
import { everyTable } from '../tables.ts';
import { claimOf, readClaimTable, type ClaimTable, type RowClaim } from './claim.ts';
import {
  cellOf,
  claimMarks,
  hasTimeOrWorker,
  isProgramClaim,
  progressMarks,
  type Cells,
} from './marks.ts';
import { isStartTelling, roleFields, rolesOf, type ClaimRoles } from './roles.ts';
import { briefSample, maxClaims, readClaimed, sampleTables, type TableSample } from './samples.ts';
import { readShapes, snakeWords, type TableShape } from './shapes.ts';
import { claimWords } from './vocabulary.ts';
import { ageOfClaim, hasFarExpiry } from './ages.ts';

const tablesPerStatement = 25;
const searchTimeMs = 3000;
const maxNames = 3;
/** Rows that usually take longer than this wait for people. */
const maxProgramMs = 600_000;

/** The other tables of known libraries hold no lock that can get stuck. */
const libraryTable = /(?:^|\.)(?:river|oban|good_job|solid_queue|kysely)_/;

/** A convention decides how such a table is released, and whether it is. */
export function isDescribed({ catalogue }: SqlContext, { sql, name, fields }: TableShape): boolean {
  return (
    everyTable(catalogue).some((one) => one.sql === sql || one.owners?.sql === sql) ||
    libraryTable.test(name) ||
    // Quartz only locks the rows of its table with SELECT FOR UPDATE, which shows as a blocker.
    fields.some(({ words }) => words === 'sched_name')
  );
}

export async function readUndescribed(context: SqlContext): Promise<readonly ClaimRoles[]> {
  return (await readShapes(context)).filter((shape) => !isDescribed(context, shape)).map(rolesOf);
}

function mayHoldClaims(roles: ClaimRoles): boolean {
  const { shape, times, setting } = roles;
  if (setting?.isMigration === true && roles.states.length === 0) return true;
  // The rows of a log keep the state that they were written with.
  if (
    claimWords.history.test(shape.words) &&
    (roles.states.length === 0 || (times.ended ?? times.touched) === undefined)
  )
    return false;
  if (claimWords.registry.test(shape.words) && roles.locks.length === 0) return false;
  const claimed = new Map(
    roleFields(roles).map((field) => [field.name, field === times.ended ? null : 'running']),
  );
  return setting !== undefined || claimMarks(roles, claimed).length > 0;
}

export async function searchClaims(
  context: SqlContext,
  undescribed: readonly ClaimRoles[],
  matches: (name: Text) => boolean,
  tally: Pick<ListTally, 'read'>,
): Promise<ClaimSearch> {
  const tables = undescribed
    .filter(mayHoldClaims)
    .sort((a, b) => Number(b.isWork) - Number(a.isWork));
  const readable = tables.filter(({ shape }) => shape.isReadable);
  const skipped = new Set(tables.map(({ shape }) => shape.name));
  const possible: PossibleClaims[] = [];
  const named: Record<'recent' | 'undecided' | 'sampled', Text[]> = {
    recent: [],
    undecided: [],
    sampled: [],
  };
  const deadlineMs = performance.now() + searchTimeMs;
  for await (const sample of samplesOf(context, readable, deadlineMs)) {
    const { name } = sample.roles.shape;
    const found = valueOf(await orUnknown(judge(context, sample, matches)));
    if (found === undefined) continue;
    skipped.delete(name);
    tally.read += sample.rows;
    if (!sample.isComplete) named.sampled.push(name);
    if (typeof found !== 'string') possible.push(found);
    else if (found !== 'none') named[found].push(name);
    if (performance.now() > deadlineMs) break;
  }
  return { possible, ...named, skipped: [...skipped] };
}

/** If a statement fails, its tables are read one by one. */
async function* samplesOf(
  context: SqlContext,
  tables: readonly ClaimRoles[],
  deadlineMs: number,
  size = tablesPerStatement,
): AsyncGenerator<TableSample> {
  for (let at = 0; at < tables.length && performance.now() < deadlineMs; at += size) {
    const batch = tables.slice(at, at + size);
    const samples = valueOf(await orUnknown(sampleTables(context, batch, briefSample)));
    if (samples !== undefined) yield* samples;
    else if (batch.length > 1) yield* samplesOf(context, batch, deadlineMs, 1);
  }
}

/** Work whose state is a code, and of which no other column shows that it is running. */
function isOpaque({ roles, hasCodedStates }: TableSample): boolean {
  const { isWork, flags, locks } = roles;
  return isWork && hasCodedStates && flags.length + locks.length === 0 && !isStartTelling(roles);
}

/** The work of a program is quick, or is queued, or can fail. The last two need no finished row. */
function isRunByProgram({
  roles: { shape, states },
  peers,
  usualMs = Infinity,
}: ClaimTable): boolean {
  const values = states.flatMap((state) => [
    ...state.choices,
    ...peers.map((one) => cellOf(one, state) ?? ''),
  ]);
  return (
    usualMs < maxProgramMs ||
    shape.fields.some(({ words }) => claimWords.outcome.test(words)) ||
    [...new Set(values)].some((value) =>
      /^(?:(?:en)?queued|error(?:ed)?|idle)$/.test(snakeWords(value)),
    )
  );
}

function rowsOfPrograms(
  facts: ClaimTable,
  sample: TableSample,
  rows: readonly Cells[],
): readonly Cells[] {
  const { roles, clock } = facts;
  // If most rows have an owner or a start time, finished rows keep them.
  const isUsual = sample.claimedRows > Math.max(20, sample.rows / 2) && !roles.rowIsLock;
  const isProgram = isRunByProgram(facts);
  return rows.filter((cells) => {
    if (progressMarks(roles, cells).length > 0) return isProgram || isProgramClaim(roles, cells);
    if (hasFarExpiry(ageOfClaim(roles, cells, clock)) && hasLockColumn(roles)) return true;
    return !isUsual && isProgramClaim(roles, cells);
  });
}

/** Outside a table of work, a date such as `locked_until` can be a ban. Programs also use numbers. */
function hasLockColumn({ locks, isWork, isBusiness }: ClaimRoles): boolean {
  return (
    !isBusiness &&
    locks.some(({ words, kind }) => words.includes('lock') && (isWork || kind === 'number'))
  );
}

/** A healthy worker's row looks the same if its age is unknown, or its lease still runs. */
function hasEvidence({ age }: RowClaim): boolean {
  return age.heldMs !== undefined && (hasFarExpiry(age) || (age.ttlMs ?? 0) <= 0);
}

async function judge(
  context: SqlContext,
  sample: TableSample,
  matches: (name: Text) => boolean,
): Promise<PossibleClaims | 'recent' | 'undecided' | 'none'> {
  const { roles } = sample;
  const rows = await readClaimed(context, sample, briefSample);
  if (rows.length === 0) return isOpaque(sample) ? 'undecided' : 'none';
  const facts = await readClaimTable(context, roles);
  if (facts.isLookup) return 'none';
  const ofPrograms = rowsOfPrograms(facts, sample, rows);
  // Without finished rows, nothing shows that the rows wait for people.
  if (ofPrograms.length === 0)
    return facts.usualMs === undefined &&
      rows.some((cells) => progressMarks(roles, cells).length > 0)
      ? 'undecided'
      : 'none';
  const supported = ofPrograms.filter((cells) => hasTimeOrWorker(roles, cells));
  if (supported.length === 0) return 'undecided';
  const claims = supported
    .flatMap((cells) => claimOf(facts, cells) ?? [])
    .filter(({ name }) => matches(name));
  const suspected = claims.filter(({ isOld }) => isOld);
  const isUndecided = !suspected.some(hasEvidence);
  const old = suspected
    .filter((claim) => isUndecided || hasEvidence(claim))
    .sort((a, b) => (b.age.heldMs ?? 0) - (a.age.heldMs ?? 0));
  const [oldest] = old;
  if (oldest === undefined) return claims.length > 0 ? 'recent' : 'none';
  const { name: table } = roles.shape;
  const count = `${rows.length >= maxClaims ? 'at least ' : ''}${amount(old.length, 'row')}`;
  return {
    table,
    isUndecided,
    count: old.length,
    names: old.slice(0, maxNames).map(({ name }) => name),
    text: `${count} of ${table}${old.length > 1 ? exampleWords(oldest) : ''} ${oldest.text}`,
  };
}

function exampleWords({ age }: RowClaim): string {
  return age.heldMs === undefined ? '; one' : '; the oldest';
}

/** Drafts a conventions entry for a table that is built for locking. No row is read. */
import type { UndescribedTable } from '../../../../locks/model/undescribed-table.ts';
import { stringToText } from '../../../../base/domain/text.ts';
import { hasLockWord, namesAccount } from '../../../../locks/conventions/lock-names.ts';
import { guessRoles } from '../../conventions/column-roles.ts';
import type { SqlColumn } from '../dialect.ts';
import { rawText } from '../rows.ts';
import type { ClaimRoles } from './roles.ts';
import { claimWords } from './vocabulary.ts';

/** In a table of data, `owner` and `valid_until` describe the data, and a release must not overwrite them. */
const lockColumn = /lock|leas|claim|reserved|picked|worker|heartbeat|visible|taken|attempted/;
const nameColumns = [/^(?:lock_?)?(?:name|key)$|^resource/, /^(?:lock_?)?id$/, /name$|key$/];

const counterColumn = /version|revision|counter|^rvn$/;

export function asUndescribed(system: string, found: ClaimRoles): UndescribedTable | undefined {
  const { name, words, fields } = found.shape;
  const claims = claimColumns(found);
  const holdsClaims = claims.length >= 2 && !claimWords.history.test(words);
  const isNamed = (isSupported: boolean): boolean =>
    hasLockWord(name, isSupported) || words.includes('semaphore');
  if (!(holdsClaims || isNamed(true)) || namesAccount(name)) return undefined;
  const types = new Map(fields.map((one) => [one.name.toLowerCase(), one]));
  const guessed = guessRoles([...claims, ...types.keys()]);
  // Words such as "lease" count only if the columns agree.
  const isLockTable = isNamed(guessed.size > 1);
  if (!isLockTable && !holdsClaims) return undefined;
  return {
    table: name,
    convention: stringToText(entryOf(system, found.shape, { types, guessed, isLockTable })),
  };
}

interface Guess {
  /** By their names in lower case, in the order of the table. */
  readonly types: ReadonlyMap<string, SqlColumn>;
  /** The column of each role. */
  readonly guessed: ReadonlyMap<string, string>;
  readonly isLockTable: boolean;
}

function entryOf(
  system: string,
  { name, words }: ClaimRoles['shape'],
  { types, guessed, isLockTable }: Guess,
): string {
  const [table, columns] = [rawText(name), [...types.keys()]];
  const roles = new Map([...guessed].filter(([, one]) => isLockTable || lockColumn.test(one)));
  const others = columns.filter((one) => ![...roles.values()].includes(one));
  const key = nameColumn(others, isLockTable ? undefined : types) ?? columns[0] ?? '';
  // The values of a status column are not known without reading rows.
  const usable = [...roles].filter(([, column]) => !column.startsWith('stat'));
  const ignored = columns.filter((one) => one !== key && !usable.some(([, used]) => used === one));
  const quote = (text: string): string =>
    /^[a-z_][\w.]*$/i.test(text) ? text : JSON.stringify(text);
  const list = [['name', key], ...usable].map(([role, column = '']) => `${role}: ${quote(column)}`);
  const cautiousKeys = [
    marksFreeRows(new Map(usable), ignored, types) ? [] : 'row-is-lock: true',
    isSingleLock(words, others) ? 'migration: true' : [],
  ].flat();
  const entry = [
    `name: ${conventionId(table)}-table`,
    `system: ${system}`,
    `table: ${quote(table)}`,
    `columns: { ${list.join(', ')} }`,
    ...(isLockTable ? cautiousKeys : []),
    `never-release: ${JSON.stringify(uncheckedReason(usable, ignored))}`,
  ];
  return `{ ${entry.join(', ')} }`;
}

/** In lower case. */
function claimColumns({ locks, owner, times }: ClaimRoles): readonly string[] {
  return [...new Set([...locks, owner, times.expiry])]
    .flatMap((one) => one?.name.toLowerCase() ?? [])
    .filter((name) => lockColumn.test(name));
}

function conventionId(table: string): string {
  return (
    table
      .toLowerCase()
      .match(/[a-z0-9]+/g)
      ?.join('-')
      .slice(0, 50) ?? 'lock'
  );
}

/** @param types prefers a required column: a row without a name is never listed, and a job's key is often null */
function nameColumn(
  others: readonly string[],
  types: ReadonlyMap<string, SqlColumn> | undefined,
): string | undefined {
  const named = [
    ...nameColumns.flatMap((form) => others.filter((one) => form.test(one))),
    ...others.slice(0, 1),
  ];
  return named.find((one) => types?.get(one)?.nullable === false) ?? named[0];
}

/** @param others the columns that could name a row */
function isSingleLock(ownName: string, others: readonly string[]): boolean {
  return others.length === 0 || claimWords.migrations.test(ownName);
}

/** An empty owner does not show a free row if the owner is required, or if a counter may be the lock. */
function marksFreeRows(
  roles: ReadonlyMap<string, string>,
  ignored: readonly string[],
  types: ReadonlyMap<string, SqlColumn>,
): boolean {
  if (roles.has('held') || roles.has('expiry')) return true;
  const isOptional = types.get(roles.get('owner') ?? '')?.nullable === true;
  return isOptional && !ignored.some((one) => counterColumn.test(one));
}

function uncheckedReason(
  roles: readonly (readonly [role: string, column: string])[],
  ignored: readonly string[],
): string {
  const names = ignored.slice(0, 8).join(', ') + (ignored.length > 8 ? ', …' : '');
  const used = roles.map(([, column]) => column).join(', ');
  return [
    'this description has not been checked',
    ...(used === '' ? [] : [`a release may overwrite ${used}`]),
    ...(names === '' ? [] : [`it ignores ${names}`]),
  ].join('; ');
}

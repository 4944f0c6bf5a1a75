/** In a table of settings or of migrations, a row is a lock by its name. Pure. */
import { stringToText } from '../../../../base/domain/text.ts';
import { hasLockWord } from '../../../../locks/conventions/lock-names.ts';
import { looksLikeOwner } from '../../../../locks/conventions/owner-shape.ts';
import { snakeWords, type TableField, type TableShape } from './shapes.ts';
import { claimWords, phaseOfState } from './vocabulary.ts';

export interface SettingColumns {
  readonly name: TableField;
  /** For a migration, its time, or else its name again. */
  readonly value: TableField;
  /** A unique index has the name as its only column. */
  readonly isUnique: boolean;
  readonly isMigration: boolean;
}

export function settingOf({ fields, indexes, words }: TableShape): SettingColumns | undefined {
  const named = (pattern: RegExp): TableField | undefined =>
    fields.find((one) => one.kind === 'text' && pattern.test(one.words));
  const unique = indexes
    .filter((index) => index.isUnique && index.predicate === null && index.fields.length === 1)
    .flatMap((index) => index.fields.filter((one) => one?.kind === 'text'));
  const value = fields.find((one) => /(?:value|^val|_data)$/.test(one.words));
  const isMigration = value === undefined;
  if (isMigration && !claimWords.migrations.test(words)) return undefined;
  const isSettings = claimWords.settings.test(words) && !claimWords.business.test(words);
  const [name] = [
    isMigration ? named(/(?:name|script|migration|version)$/) : undefined,
    isSettings ? named(/(?:name|key|code|path|variable)$/) : undefined,
    ...unique,
  ].filter((one) => one !== undefined && one !== value);
  if (name === undefined) return undefined;
  const time = fields.find((one) => /time|date|(?:ed_?|_)(?:at|on)$|^applied$/.test(one.words));
  return { name, value: value ?? time ?? name, isUnique: unique.includes(name), isMigration };
}

/** Every name of a setting that can be a lock contains one of these. */
export const settingStems: readonly string[] = [
  'lock',
  'mutex',
  'semaphore',
  'running',
  'progress',
  'doing',
  'status',
  'state',
];

/** A real migration has a number or a verb, as `0007_lock` and `create_lock` do. */
const migrationLock =
  /^_?(?:(?:table|db|database|schema|global|migrat[a-z]+|upgrade)_?)*(?:lock(?:e[dr])?|mutex)$/;

/** Such as `import_status=running`. */
export function isProgressSetting(name: string, value: string): boolean {
  const words = snakeWords(name);
  return (
    claimWords.state.test(words) &&
    claimWords.work.test(words) &&
    /^"?[a-z_ -]{1,20}"?$/i.test(value) &&
    ['working', 'ongoing'].includes(phaseOfState(value))
  );
}

export function isLockSetting(
  { isMigration }: SettingColumns,
  name: string,
  value: string,
): boolean {
  const words = snakeWords(name);
  if (isMigration) return migrationLock.test(words);
  if (
    /(?:^|_)(?:timeout|enable|use|allow|auto|max|show|disable|default|edit)d?_/.test(words) ||
    claimWords.business.test(words)
  )
    return false;
  if (isProgressSetting(name, value)) return true;
  const isNamed =
    hasLockWord(stringToText(name)) ||
    /(?:^|_)(?:semaphore|running|in_progress|locked)$|_doing_/.test(words);
  const holder =
    /^"?(?:1|true|y|yes|locked|running)"?$|^[bi]:1;$|(?<!\d)1\d{9}|\d{4}-\d\d-\d\d[T ]\d/i;
  return isNamed && (holder.test(value) || looksLikeOwner(stringToText(value)));
}

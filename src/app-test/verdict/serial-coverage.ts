/** What the `serial` invariants of a test do not compare exactly. */
import type { AppProblem } from '../../chaos/model/app-report.ts';
import { stringToText } from '../../base/domain/text.ts';
import {
  guessedNames,
  type SerialRule,
  rulesUnder,
  withoutGuesses,
  writesIn,
} from '../record/result.ts';
import type { Reference } from './reference.ts';
import { callersOf, columnsOf, idOf, tablesOf } from './tables.ts';
import { listOf } from '../../base/domain/amount.ts';
import { isUnder } from '../../chaos/model/app-faults.ts';
import { testTraitsOf } from '../../chaos/fault-table/table.ts';

type Treatment = 'masked' | 'lock' | 'renamed';

/** By `TABLE` or `TABLE.COLUMN`, for the tables that serial runs change. */
export function treatments(reference: Reference): ReadonlyMap<string, Treatment> {
  const { variation, baseline } = reference;
  const tables = baseline.runs.flatMap((run) => [...tablesOf(run, callersOf(run)).tables.values()]);
  const entries = tables.flatMap((table): (readonly [string, Treatment])[] => {
    if (reference.isSurelyLock(table)) return [[table.name, 'lock']];
    if (variation.isMasked(table)) return [[table.name, 'masked']];
    return columnsOf(table.added).flatMap((column): (readonly [string, Treatment])[] => {
      const name = `${table.name}.${column}`;
      if (variation.isMasked(table, column)) return [[name, 'masked']];
      const isNewKey =
        table.keys?.[column]?.table === table.name && table.added.length > table.removed.length;
      return isNewKey || variation.columns.has(`${idOf(table)}.${column}`)
        ? [[name, 'renamed']]
        : [];
    });
  });
  return new Map(entries);
}

function namesWith(reference: Reference, wanted: Treatment): readonly string[] {
  return [...treatments(reference)].flatMap(([name, own]) =>
    own === wanted ? stringToText(name) : [],
  );
}

function ignoredText(reference: Reference, rule: SerialRule): string {
  const { declared = [], queueColumns = [], provenTokens = [] } = rule;
  const added = [...declared, ...queueColumns, ...provenTokens];
  const groups = [
    ['part of the lock', namesWith(reference, 'lock')],
    ['declared once by each process', declared],
    ['part of the queue', queueColumns],
    ['a fencing token', provenTokens],
    ['in the file', withoutGuesses(rule).ignore.filter((name) => !added.includes(name))],
  ] as const;
  return groups
    .flatMap(([text, names]) => (names.length === 0 ? [] : `${listOf(names)} (${text})`))
    .join('; ');
}

export const lockOnlyHint =
  'To check only the lock, and no data, write under "invariants": - serial: { name: lock-only, ignore: ["*"] }';

/**
 * An invariant that compares nothing that the program changes would hold under any fault. If fencepost
 * added it, the file's own invariants check the data.
 */
export function serialProblem(
  reference: Reference,
  faults: readonly string[],
): AppProblem | undefined {
  const rules = rulesUnder(reference.baseline.serial, faults);
  const blind = rules.find(
    ({ ignore, isAdded }) => isAdded !== true && !reference.seesWork(ignore),
  );
  if (blind === undefined) return undefined;
  const varying = varyingDataText(reference, blind);
  if (varying !== undefined) {
    return {
      code: 'invariant-unchecked',
      message: `cannot check invariant ${blind.name}: ${varying}`,
      hint: `Replace it with an "sql", "command" or "http" invariant that holds after any number of runs, such as a query for duplicates. ${lockOnlyHint}`,
    };
  }
  const ignored = ignoredText(reference, blind);
  return {
    code: 'invariant-unchecked',
    message: `cannot check invariant ${blind.name}: the program changes no row or key that it compares${ignored && `. It ignores ${ignored}`}`,
    hint: `It covers temporary PostgreSQL, MySQL and Redis servers, HTTP writes and, with --allow-writes lock, the test's keys on your own Redis. It does not compare the schema: check a migration with an "sql" invariant on information_schema. Otherwise give the program one item of work in "prepare", or add an "sql", "command" or "http" invariant in its place. ${lockOnlyHint}`,
  };
}

/** For a rule that sees no work. Undefined unless the guesses of fencepost are the reason. */
function varyingDataText(reference: Reference, rule: SerialRule): string | undefined {
  if (!reference.seesWork(withoutGuesses(rule).ignore)) return undefined;
  const names = listOf(guessedNames(rule).map(stringToText));
  return `the program changes only data that seems to depend on how often its work runs: ${names}`;
}

/** The columns and fields in which `serial` accepts other generated values. */
export function renamedNames(reference: Reference): readonly string[] {
  return reference.baseline.serial.length > 0 ? namesWith(reference, 'renamed') : [];
}

/**
 * The lines for "Not covered".
 * @param hasKeys the program sends idempotency keys
 */
export function serialGaps(
  reference: Reference,
  faults: readonly string[],
  hasKeys: boolean,
): readonly string[] {
  const { serial, compared, runs } = reference.baseline;
  const unread = runs
    .flatMap(writesIn)
    .filter(
      ({ channel, role }) => !(channel in compared) && (role === 'data' || role === 'before-lock'),
    )
    .map(({ channel }) => `"${channel}"`);
  return serial.flatMap((rule) => {
    // The faults of the lock client are no gap: under them, `serial` applies whenever an instance works without the
    // lock.
    const unchecked = faults.filter(
      (fault) => !testTraitsOf(fault).fitsOnlySome && !isUnder(rule, fault),
    );
    const ignored = ignoredText(reference, rule);
    return [
      rule.isAdded === true &&
        !reference.seesWork(rule.ignore) &&
        `${rule.name} was not tested: ${varyingDataText(reference, rule) ?? 'the program changes no row or key that it compares. It does not compare the schema'}.`,
      ignored && `${rule.name} ignores ${ignored}.`,
      hasKeys &&
        `${rule.name} counts requests with the same idempotency key once. It assumes that their server does too.`,
      unread.length > 0 &&
        `${rule.name} does not compare the data in ${listOf(unread)}: it reads only temporary PostgreSQL, MySQL and Redis servers, and the keys that the test restores.`,
      unchecked.length > 0 &&
        `${rule.name} is not checked under ${listOf(unchecked)}. To check it, set: under: [${[...rule.under, ...unchecked].join(', ')}]`,
    ].filter((line): line is string => typeof line === 'string' && line !== '');
  });
}

/** Describes the request that carries some SQL statements. */
import type { DataAccess, SessionLockCall, SqlRequestFacts } from '../../../chaos/proxy/facts.ts';
import type { WireRequest } from '../../../chaos/proxy/wire.ts';
import { isSetup } from './session-setup.ts';
import {
  isHarmlessFunction,
  isUnreported,
  isWritten,
  type StatementFacts,
  type StatementKind,
} from './statement-facts.ts';
import { cutMark } from './statement.ts';

const lockFunction =
  /^(?:pg_(?:try_)?advisory_(?:xact_)?(?:un)?lock\w*|get_lock|release_lock|release_all_locks)$/;
/** MySQL answers it from the session. */
const lastResult = /^select (?:found_rows|row_count|last_insert_id) ?\(\)(?: as [\w`]+)?;?$/i;
/** As a function, or as an item of GET DIAGNOSTICS. */
const rowCount = /\brow_count ?\(|^get .*\brow_count\b/i;
const workKinds: readonly StatementKind[] = ['query', 'write', 'schema', 'program'];
const privateKinds: readonly StatementKind[] = ['begin', 'savepoint', 'release'];

/** @param texts normalized; none for a control request */
export function describeStatements(
  texts: readonly string[],
  statements: readonly StatementFacts[] = [],
): WireRequest {
  const text = [...new Set(texts)].join('; ');
  if (text === '') return { text, effect: 'control' };
  const calls = [...new Set(statements.flatMap((one) => one.calls))];
  const isPure = statements.length > 0 && statements.every(callsOnlyPure);
  return {
    text,
    ...classOf(statements, statements.length > 0 && !texts.some((one) => one.endsWith(cutMark))),
    unreported: statements.some(isUnreported),
    sql: {
      control: controlOf(statements.map(({ kind }) => kind)),
      ...(statements.some(({ kind }) => kind === 'commit') && { commits: true }),
      isPrivate:
        statements.every(({ kind }) => privateKinds.includes(kind)) ||
        (isPure && lastResult.test(text)),
      ...(statements.length === 1 &&
        statements[0]?.followsCursor === true && { followsCursor: true }),
      ...(rowCount.test(text) && { readsRowCount: true }),
      changesSchema: statements.some(({ kind }) => kind === 'schema'),
      locksTables: statements.some(({ locksTables }) => locksTables),
      verbs: [...new Set(statements.flatMap(({ verbs }) => verbs))],
      calls,
      sessionLock: sessionLockOf(calls.find((name) => lockFunction.test(name))),
    },
  };
}

/** The Sync that commits the statements which were sent before it. */
export const commitBySync: WireRequest = {
  text: 'Sync',
  effect: 'write',
  transactional: true,
  sql: { control: 'end', changesSchema: false, verbs: [], calls: [], sessionLock: undefined },
};

/** @param isWhole false if the request has more than these statements show */
function classOf(
  statements: readonly StatementFacts[],
  isWhole: boolean,
): Pick<WireRequest, 'effect' | 'transactional' | 'setup' | 'access'> {
  const forms = isWhole ? statements.map(formOf) : [undefined];
  return {
    effect: forms.every((form) => form === 'read') ? 'read' : 'write',
    transactional: !forms.includes(undefined),
    setup: isWhole && statements.every(isSetup),
    access: { ...accessOf(statements), ...(!isWhole && { readsMore: true }) },
  };
}

/** An unknown function may write. */
function formOf(statement: StatementFacts): StatementFacts['form'] {
  const { form, calls, callsInSchema } = statement;
  const isHarmless =
    callsInSchema !== true && (callsOnlyPure(statement) || calls.every(isHarmlessFunction));
  return form === 'control' || isHarmless ? form : undefined;
}

function accessOf(statements: readonly StatementFacts[]): DataAccess {
  const all = statements.flatMap(({ tables }) => tables);
  return {
    reads: [...new Set(all.flatMap((table) => (isWritten(table) ? [] : table.object)))],
    writes: all.filter(isWritten).map(({ object, sets, onlyAdds }) => ({
      name: object,
      ...(sets && { columns: sets }),
      ...(onlyAdds === true && { onlyAdds }),
    })),
    opaque: statements.some(
      ({ kind, callsWriter = false, isUnsure = false, tables }) =>
        callsWriter ||
        (kind === 'write'
          ? isUnsure || !tables.some(isWritten)
          : kind === 'program' || kind === 'schema'),
    ),
    ...(statements.some(reachesMore) && { readsMore: true }),
  };
}

/** A query without a table, such as NOTIFY or FETCH, acts on something that it does not name. */
function reachesMore(statement: StatementFacts): boolean {
  const { kind, form, tables, isUnsure = false, locksTables = false } = statement;
  const isBlind = kind === 'query' && form !== 'read' && tables.length === 0 && !isSetup(statement);
  return isUnsure || locksTables || isBlind;
}

function callsOnlyPure(statement: StatementFacts): boolean {
  const { kind, calls } = statement;
  return kind !== 'program' && (calls.length === 0 || statement.callsOnlyPure === true);
}

function controlOf(kinds: readonly StatementKind[]): SqlRequestFacts['control'] {
  if (kinds.some((kind) => workKinds.includes(kind))) return undefined;
  if (kinds.every((kind) => kind === 'begin')) return 'begin';
  return kinds.some((kind) => kind === 'commit' || kind === 'rollback') ? 'end' : 'other';
}

function sessionLockOf(name: string | undefined): SessionLockCall | undefined {
  if (name === undefined) return undefined;
  const acquire = /_try_(?!.*shared)|^get_/.test(name) ? 'try' : 'wait';
  return {
    action: /unlock|release/.test(name) ? 'release' : acquire,
    endsWithTransaction: name.includes('_xact_'),
  };
}

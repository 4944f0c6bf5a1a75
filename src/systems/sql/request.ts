/** Describes the request that carries some SQL statements. */
import type { SessionLockCall, SqlRequestFacts } from '../../proxy/facts.ts';
import type { WireRequest } from '../../proxy/wire.ts';
import { memoize } from './memoize.ts';
import { isSetup } from './session-setup.ts';
import { isUnreported, type StatementFacts, type StatementKind } from './statement-facts.ts';
import { isReadOnly, isTransactional } from './statement.ts';

const lockFunction =
  /^(?:pg_(?:try_)?advisory_(?:xact_)?(?:un)?lock\w*|get_lock|release_lock|release_all_locks)$/;
/** MySQL answers it from the session. */
const lastResult = /^select (?:found_rows|row_count|last_insert_id) ?\(\)(?: as [\w`]+)?;?$/i;
const workKinds: readonly StatementKind[] = ['query', 'write', 'schema', 'program'];
const privateKinds: readonly StatementKind[] = ['begin', 'savepoint', 'release'];

function classifier(
  isPure: boolean,
): (text: string) => Record<'readsOnly' | 'transactional' | 'setup', boolean> {
  return memoize((text) => ({
    readsOnly: isReadOnly(text, isPure),
    transactional: isTransactional(text, isPure),
    setup: isSetup(text),
  }));
}

const [classifyPure, classify] = [classifier(true), classifier(false)];

/** @param texts normalized; none for a control request */
export function describeStatements(
  texts: readonly string[],
  statements: readonly StatementFacts[] = [],
): WireRequest {
  const text = [...new Set(texts)].join('; ');
  if (text === '') return { text, effect: 'control' };
  const calls = [...new Set(statements.flatMap((one) => one.calls))];
  const isPure = statements.length > 0 && statements.every(callsOnlyPure);
  const classes = texts.map(isPure ? classifyPure : classify);
  return {
    text,
    effect: classes.every(({ readsOnly }) => readsOnly) ? 'read' : 'write',
    transactional: classes.every(({ transactional }) => transactional),
    setup: classes.every(({ setup }) => setup),
    access: {
      reads: [...new Set(statements.flatMap(({ reads }) => reads))],
      writes: statements.flatMap(({ writes }) => writes),
      opaque: statements.some(
        ({ kind, callsWriter = false, writes }) =>
          callsWriter ||
          (kind === 'write' ? writes.length === 0 : kind === 'program' || kind === 'schema'),
      ),
    },
    unreported: statements.some(isUnreported),
    sql: {
      control: controlOf(statements.map(({ kind }) => kind)),
      ...(statements.some(({ kind }) => kind === 'commit') && { commits: true }),
      isPrivate:
        statements.every(({ kind }) => privateKinds.includes(kind)) ||
        (isPure && lastResult.test(text)),
      ...(statements.length === 1 &&
        statements[0]?.followsCursor === true && { followsCursor: true }),
      changesSchema: statements.some(({ kind }) => kind === 'schema'),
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

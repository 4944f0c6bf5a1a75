/** Counts the statements of each session. It keeps digests of their words, and no value. */
import { createHash } from 'node:crypto';
import { groupBy } from '../../../../base/domain/group-by.ts';
import { valueOf } from '../../../../base/domain/known.ts';
import { parseText, stringToText, type Text } from '../../../../base/domain/text.ts';
import type { LockSnapshot } from '../../../../locks/model/lock.ts';
import type { SampledClient } from '../../../../locks/model/requests.ts';
import { sessionLockId } from '../../conventions/built-in.ts';
import type { LastStatement, LockCall } from '../dialect.ts';
import { rawText } from '../rows.ts';
import type { LeaseTable } from '../tables.ts';

/** A lock that is a row. */
export interface RowPlace {
  /** With or without its schema. */
  readonly table: Text;
  /** Undefined if the whole table is the lock. */
  readonly key: Text | undefined;
}

/** @param table that of its convention, if it has one */
export function rowPlaceOf(
  { ref }: LockSnapshot,
  table: LeaseTable | undefined,
): RowPlace | undefined {
  if (table === undefined) return undefined;
  const isWholeTable = table.description.migration === true;
  const key = isWholeTable ? undefined : parseText(ref.name.slice(table.prefix.length));
  return { table: table.name, key };
}

interface SeenStatement extends Pick<LastStatement, 'session' | 'address' | 'application'> {
  readonly call: LockCall | undefined;
  readonly verb: string;
  readonly isWrite: boolean;
  readonly hasParameters: boolean;
  /** The digests of the tables that it names, and of its strings. */
  readonly tables: ReadonlySet<string>;
  readonly strings: ReadonlySet<string>;
}

type Match = Pick<SampledClient, 'role' | 'command' | 'isAmbiguous'>;

const quoted = /'((?:[^']|'')*)'/g;
const tableName = /\b(?:from|update|into)\s+(?:only\s+)?(?:["`]?\w+["`]?\.)?["`]?(\w+)/gi;

function digest(text: string): string {
  return createHash('sha256').update(text).digest('base64').slice(0, 12);
}

export class StatementLog {
  readonly #statements: SeenStatement[] = [];

  add({ session, address, application, text }: LastStatement, call: LockCall | undefined): void {
    const code = text.replace(quoted, "''");
    const write = /\b(?:insert|delete|update)\b/i.exec(code)?.[0].toUpperCase();
    const digestsOf = (matches: Iterable<RegExpExecArray>, clean: (word: string) => string) =>
      new Set([...matches].map(([, word = '']) => digest(clean(word))));
    this.#statements.push({
      session,
      address,
      application,
      call,
      verb: /\bfor\s+update\b/i.test(code) ? 'SELECT FOR UPDATE' : (write ?? 'SELECT'),
      isWrite: write !== undefined,
      hasParameters: /\$\d|\?/.test(code),
      tables: digestsOf(code.matchAll(tableName), (word) => word.toLowerCase()),
      strings: digestsOf(text.matchAll(quoted), (word) => word.replaceAll("''", "'")),
    });
  }

  /** @param row undefined for a lock that no statement can name, or for a session lock */
  clientsOf(lock: LockSnapshot, row: RowPlace | undefined): readonly SampledClient[] {
    const owners = (valueOf(lock.holders) ?? []).map(({ owner }) => owner);
    const isSessionLock = lock.recognition.convention === sessionLockId;
    const match = isSessionLock
      ? callMatcher(lock.ref.name, owners)
      : row && rowMatcher(row, owners);
    if (match === undefined) return [];
    const matched = this.#statements.flatMap((one) => {
      const found = match(one);
      return found === undefined ? [] : { ...found, statement: one };
    });
    const groups = groupBy(
      matched,
      (one) => `${one.statement.session} ${one.role} ${one.isAmbiguous}`,
    );
    return [...groups.values()]
      .flatMap(([first, ...others]) => {
        if (first === undefined) return [];
        const { statement, ...found } = first;
        const { session, address, application } = statement;
        return {
          address: stringToText(address),
          name: application === '' ? undefined : stringToText(application),
          session: stringToText(session),
          ...found,
          count: 1 + others.length,
        };
      })
      .sort((a, b) => b.count - a.count);
  }
}

type Matcher = (statement: SeenStatement) => Match | undefined;

function callMatcher(name: Text, owners: readonly string[]): Matcher {
  return ({ call, session }) => {
    if (call === undefined || owners.includes(session) || (call.name ?? name) !== name)
      return undefined;
    return {
      role: 'attempts',
      command: call.command,
      isAmbiguous: call.name === undefined || undefined,
    };
  };
}

/** A write with the holder's own name may be a renewal, or an attempt of another process on its host. */
function rowMatcher({ table, key }: RowPlace, owners: readonly Text[]): Matcher {
  const tableDigest = digest(rawText(table).replace(/^.*\./, '').toLowerCase());
  const keyDigest = key === undefined ? undefined : digest(rawText(key));
  const ownerDigests = owners.map((owner) => digest(rawText(owner)));
  return ({ tables, strings, verb: command, isWrite, hasParameters }) => {
    const isNamed = keyDigest === undefined || strings.has(keyDigest);
    if (!tables.has(tableDigest) || !(isNamed || hasParameters)) return undefined;
    const writer = ownerDigests.some((one) => strings.has(one)) ? 'writes' : 'attempts';
    return { role: isWrite ? writer : 'reads', command, isAmbiguous: !isNamed || undefined };
  };
}

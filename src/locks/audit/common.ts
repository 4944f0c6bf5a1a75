/** Checks that apply to every lock system. */
import type { AuditResult } from '../model/audit/audit-report.ts';
import { valueOf } from '../../base/domain/known.ts';
import type { Check } from './check.ts';
import { partOnly, rangeNote, sampleReads } from './locks.ts';
import { judgeBy, reading } from './readings.ts';
import { checkedFences } from './declared.ts';
import { keyChecks } from './keys.ts';

/** @param commands the requests that read `account` and `mayWrite`, shown as evidence */
export function commonChecks(commands: AccountCommands): readonly Check[] {
  return [checkedFences, knownConventions, readOnlyAccount(commands), ...keyChecks];
}

interface AccountCommands {
  readonly account: string;
  readonly rights: string;
  /** The rights are also tried on the sampled locks. */
  readonly triesLocks?: true;
}

const knownConventions: Check = {
  id: 'X02',
  title: 'lock formats',
  severity: 'low',
  reads: [sampleReads],
  why: 'a lock in an unrecognized format cannot be checked or released',
  fix: 'describe the format in a conventions file (docs/reference/conventions.md)',
  judge: ({ locks }) =>
    judgeBy(
      [
        reading('fencepost ls', locks, ({ alike, complete }) =>
          alike.length > 0 ? alike.join(', ') : complete ? 'none' : 'none so far',
        ),
      ],
      ([names = '']) =>
        names === 'none so far'
          ? partOnly
          : {
              ok: names === 'none',
              found:
                names === 'none'
                  ? `all lock formats are recognized${rangeNote(valueOf(locks))}`
                  : names,
              wanted: 'a recognized format for every key that is named like a lock',
            },
    ),
};

/** The account name of a connection without credentials. */
export const noUser = 'no user';

const readOnlyId = 'X03';

const readOnlyAccount = (commands: AccountCommands): Check => ({
  id: readOnlyId,
  title: 'account permissions',
  severity: 'med',
  reads: [commands.account, commands.rights, ...(commands.triesLocks ? [sampleReads] : [])],
  why: 'inspection requires no write access, and a mistake with this account can acquire or delete a lock',
  fix: 'inspect with a read-only account; docs/reference/targets-and-accounts.md shows how to create one',
  judge: ({ server }) =>
    judgeBy(
      [
        reading(commands.account, server.account, String),
        reading(commands.rights, server.mayWrite, (may) => (may ? 'may write' : 'may not write')),
      ],
      ([account = '', may = '']) => ({
        ok: may !== 'may write',
        found: `${account === noUser ? 'unauthenticated clients' : `"${account}"`} ${may}`,
        wanted: 'a read-only account',
      }),
    ),
});

/** Write access is a finding of low severity if another check was decided only because of it. */
export function weighWriteAccess(
  results: readonly AuditResult[],
  checks: readonly Pick<Check, 'id' | 'requiresWriter'>[],
): readonly AuditResult[] {
  const decided = results.find(
    ({ id, judgement: { state } }) =>
      (state === 'pass' || state === 'fail') &&
      checks.some((check) => check.id === id && check.requiresWriter === true),
  );
  if (decided === undefined) return results;
  const fix = `${decided.id} requires this access, so use the account only for audits; or audit with a read-only account and --allow-unknown ${decided.id}`;
  return results.map((result) =>
    result.id === readOnlyId ? { ...result, severity: 'low', fix } : result,
  );
}

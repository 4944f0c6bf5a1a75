/** Checks that apply to every lock system. */
import { valueOf } from '../domain/known.ts';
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
}

const knownConventions: Check = {
  id: 'X02',
  title: 'locks in a known layout',
  severity: 'low',
  reads: [sampleReads],
  why: 'what is named like a lock, and is in no layout that is known, is neither judged nor released',
  fix: 'describe your own layout in a conventions file: `fencepost conventions --help` shows how',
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
                  ? `every one is in a known layout${rangeNote(valueOf(locks))}`
                  : names,
              wanted: 'every record that is named like a lock',
            },
    ),
};

const readOnlyAccount = (commands: AccountCommands): Check => ({
  id: 'X03',
  title: 'rights of this account',
  severity: 'med',
  reads: [commands.account, commands.rights],
  why: 'an inspection needs no writes, and a slip with this account can take or break a lock',
  fix: 'inspect with a read-only account; docs/targets-and-accounts.md shows how to create one',
  judge: ({ server }) =>
    judgeBy(
      [
        reading(commands.account, server.account, String),
        reading(commands.rights, server.mayWrite, (may) => (may ? 'may write' : 'may not write')),
      ],
      ([account = '', may = '']) => ({
        ok: may !== 'may write',
        found: `"${account}" ${may}`,
        wanted: 'a read-only account',
      }),
    ),
});

/** Finds the requests that a timer may have sent under the lock of another job. */
import { stringToText } from '../../base/domain/text.ts';
import { hasLockWord } from '../../locks/conventions/lock-names.ts';
import { maskName } from '../../chaos/proxy/mask.ts';
import type { Exchange } from '../traffic/trace.ts';
import { effectOf } from '../traffic/transactions.ts';

export interface OtherSection {
  readonly record: string;
  readonly requests: readonly Exchange[];
  /** False if it may as well be a flag or a setting. It is then not reported as a lock. */
  readonly isLockLike: boolean;
}

/** The requests under each key that was taken with the same command as the lock, and then written again. */
export function otherSections(
  exchanges: readonly Exchange[],
  acquires: readonly string[],
): readonly OtherSection[] {
  const forms = new Set(
    exchanges.filter(({ signature }) => acquires.includes(signature)).map(formOf),
  );
  return exchanges.flatMap((one, from) => {
    const [record] = one.request.records ?? [];
    if (record === undefined || acquires.includes(one.signature)) return [];
    if (!forms.has(formOf(one)) || effectOf(one) === 'wrote-nothing') return [];
    const later = exchanges.slice(from + 1);
    const to = later.findLastIndex(
      ({ signature, request }) =>
        signature !== one.signature &&
        request.effect === 'write' &&
        request.records?.includes(record),
    );
    const last = later[to];
    if (last === undefined) return [];
    return {
      record,
      requests: later.slice(0, to).filter(({ request }) => !request.records?.includes(record)),
      isLockLike: isLockLike(record, one, last),
    };
  });
}

function formOf({ request: { text, records = [] } }: Exchange): string | undefined {
  return records[0] && text.replaceAll(maskName(records[0]), '');
}

/** ZooKeeper has one command for every new node, so a scheduler's other nodes are also created like its lock. */
function isLockLike(record: string, first: Exchange, last: Exchange): boolean {
  if (hasLockWord(stringToText(record))) return true;
  return first.request.isPersistent !== true && writesOnly(record, last);
}

/** True also if the protocol does not show the exact keys of a write. */
function writesOnly(record: string, { request: { keys = [] } }: Exchange): boolean {
  const isQueue = record.endsWith('/');
  return keys.every((key) => (isQueue ? key.startsWith(record) : key === record));
}

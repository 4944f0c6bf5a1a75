/**
 * Reads key ranges in pages at one revision. Pages shrink when replies are large, so memory stays
 * bounded for many keys and for large values.
 */
import { FencepostError } from '../../../base/domain/errors.ts';
import { textToBytes, type Text } from '../../../base/domain/text.ts';
import { rangeCall, type ReplyHeader, type RangeReply } from '../client/reads.ts';
import type { EtcdConnection } from '../client/connection.ts';
import { keyRange, type KeyRange } from '../client/key-range.ts';
import { RangeSteps, type StepAnswer } from './range-steps.ts';
import type { EtcdKey } from '../conventions/types.ts';

export interface RangePage extends ReplyHeader {
  readonly keys: readonly EtcdKey[];
}

/** Small, so that the first rows appear quickly. */
const firstPageKeys = 500;
/**
 * Takes the server about 5 ms. Pages of 2,000 take 8 ms: about a quarter less in total, with no
 * gain for the client.
 */
const maxPageKeys = 1000;
/** The page size stays constant while replies are within these bounds. */
const pageBytes = { small: 1_000_000, large: 4_000_000 } as const;

export interface RangeHow {
  readonly signal: AbortSignal;
  /** The revision to read. Defaults to that of the first page. */
  readonly revision?: bigint;
  /** Maximum keys per page. */
  readonly pageLimit?: number;
}

/**
 * @throws {PermissionError} `permission-denied`
 * @throws {TargetError} `compacted` if the revision is compacted between two pages
 */
export async function* readRange(
  connection: EtcdConnection,
  range: KeyRange,
  how: RangeHow,
): AsyncGenerator<RangePage> {
  const max = Math.min(how.pageLimit ?? maxPageKeys, maxPageKeys);
  const steps = new RangeSteps(range);
  let isFirst = true;
  let limit = Math.min(firstPageKeys, max);
  let revision = how.revision;
  for (;;) {
    const page = await readPage(connection, steps.step(), revision, limit, how.signal);
    if (page === 'too-big') {
      limit = Math.max(1, Math.floor(limit / 8));
      continue;
    }
    revision ??= page.answer.revision;
    if (isFirst || page.keys.length > 0) yield { ...page.answer, keys: page.keys };
    isFirst = false;
    if (!steps.took(stepAnswer(page), limit)) return;
    if (page.more) limit = nextLimit(limit, max, page);
  }
}

async function readPage(
  connection: EtcdConnection,
  range: KeyRange,
  revision: bigint | undefined,
  limit: number,
  signal: AbortSignal,
): Promise<RangeReply | 'too-big'> {
  try {
    return await connection.read(rangeCall(range, limit, revision), { signal });
  } catch (error) {
    const tooBig = error instanceof FencepostError && error.code === 'reply-too-big';
    if (tooBig && limit > 1) return 'too-big';
    throw error;
  }
}

function stepAnswer({ keys, more, count }: RangeReply): StepAnswer {
  const [first, last] = [keys[0], keys.at(-1)].map((one) => one && textToBytes(one.key));
  return { first, last, returned: keys.length, more, count };
}

function nextLimit(limit: number, max: number, { sizeBytes }: RangeReply): number {
  if (sizeBytes < pageBytes.small) return Math.min(max, limit * 4);
  return sizeBytes > pageBytes.large ? Math.max(1, Math.floor(limit / 4)) : limit;
}

/** Reads one key at the current revision. */
export async function readKey(
  connection: EtcdConnection,
  key: Text,
  signal: AbortSignal,
): Promise<ReplyHeader & { readonly key: EtcdKey | undefined }> {
  for await (const page of readRange(connection, keyRange(key), { signal })) {
    return { ...page, key: page.keys[0] };
  }
  throw new Error('a range answers with one page at least');
}

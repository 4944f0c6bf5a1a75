/**
 * Reads past grants. Only the fenced convention has a history: its scripts append grants and
 * releases to a stream. For other locks, only the current holder is known.
 */
import { fencedEntryTypes, fencedFields, fencedKeys } from '../conventions/fenced-layout.ts';
import type { FenceRecord } from '../../../locks/model/fence.ts';
import { known, partial, unknown, valueOf, type Known } from '../../../base/domain/known.ts';
import { waiterCount } from '../../../locks/model/diagnosis.ts';
import { maxDetailedWaiters } from '../../../locks/model/holder.ts';
import { hasLapsed } from '../../../locks/model/lock-now.ts';
import type { LockRef, LockSnapshot } from '../../../locks/model/lock.ts';
import { parseText, stringToText, type Text } from '../../../base/domain/text.ts';
import { fencepostFenced } from '../conventions/fencepost-fenced.ts';
import type { RedisRecord } from '../conventions/types.ts';
import type { LockHistory } from '../../../locks/backend.ts';
import { textToBuffer } from '../../../base/platform/text-buffer.ts';
import type { Sender } from '../client/connection.ts';
import { findLock, type Found, type InspectContext } from './inspect.ts';
import { asArray, toValue, pairsOf } from '../client/replies.ts';
import { toSnapshot } from './snapshot.ts';
import { parseStreamEntry, type StreamEntry } from './stream-entry.ts';
import { maskSecrets } from '../../../locks/owner-secrets.ts';
import { parseToken } from '../conventions/parts.ts';

const pageLength = 200;
const streamSource = 'acquire stream';

export function lockHistory(
  context: () => Promise<InspectContext>,
  ref: LockRef,
  seen?: LockSnapshot,
): LockHistory {
  let complete: Known<string> = unknown('the history was not read completely');
  let counter: bigint | undefined;
  // A long queue is not read twice.
  const isReused = seen !== undefined && waiterCount(seen) > maxDetailedWaiters;
  async function* records(): AsyncGenerator<FenceRecord> {
    const open = await context();
    const found = isReused ? undefined : await findLock(open, ref);
    const lock = isReused
      ? seen
      : found && toSnapshot(open.context, found.record, found.recognized);
    if (lock?.fence.kind === 'token' && lock.fence.source === 'counter') counter = lock.fence.token;
    if (found?.recognized?.convention !== fencepostFenced) {
      complete = unknown(
        'Redis stores no history for this kind of lock: only the current holder is known',
        'record changes with `fencepost watch --record FILE`',
      );
      if (lock !== undefined) yield* presentHolders(lock, found?.record);
      return;
    }
    const reading = new StreamReading(open, found);
    yield* reading.records();
    complete = await reading.completeness();
  }
  return { records: records(), completeness: () => complete, counter: () => counter };
}

function* presentHolders(snapshot: LockSnapshot, record?: RedisRecord): Generator<FenceRecord> {
  for (const holder of valueOf(snapshot.holders) ?? []) {
    yield {
      fence: snapshot.fence,
      owner: known(holder.owner),
      grantedAt: grantTime(snapshot, record && valueOf(record.serverTimeMs)),
      ended: { how: hasLapsed(holder.lease, snapshot) ? 'expired' : 'holding' },
      source: 'current record',
    };
  }
}

/** The time that the owner stored in the record, if the convention has one. */
function grantTime({ heldForMs }: LockSnapshot, nowMs: number | undefined): Known<string> {
  return heldForMs.kind === 'known' && nowMs !== undefined
    ? known(new Date(Math.round(nowMs - heldForMs.value)).toISOString())
    : unknown('the record has no usable acquisition time');
}

/** Reads the stream in pages. Buffers each grant until its end is known. */
class StreamReading {
  readonly #sender: Sender;
  readonly #signal: AbortSignal;
  readonly #stream: Buffer;
  readonly #name: Text;
  readonly #holding: bigint | undefined;
  #first: StreamEntry | undefined;

  constructor(context: InspectContext, found: Found) {
    const { record } = found;
    this.#sender = context.sender;
    this.#signal = context.signal;
    this.#name = fencepostFenced.nameOf?.(record.key) ?? record.key;
    this.#stream = textToBuffer(parseText(fencedKeys(this.#name).history));
    this.#holding = parseToken(record.fields?.get(stringToText(fencedFields.fence)));
  }

  async *records(): AsyncGenerator<FenceRecord> {
    let grant: StreamEntry | undefined;
    for await (const entry of this.#entries()) {
      this.#first ??= entry;
      const isGrant = entry.type === fencedEntryTypes.grant;
      if (grant !== undefined && (isGrant || grant.fence !== entry.fence)) {
        yield toRecord(grant, vanished);
        grant = undefined;
      }
      if (isGrant) {
        grant = entry;
      } else {
        // If the grant entry was trimmed, the end entry still has the owner and fencing token.
        yield toRecord(grant ?? { ...entry, at: undefined }, endedBy(entry));
        grant = undefined;
      }
    }
    if (grant !== undefined) {
      yield toRecord(grant, grant.fence === this.#holding ? { how: 'holding' } : vanished);
    }
  }

  async *#entries(): AsyncGenerator<StreamEntry> {
    for (let from = '-'; ;) {
      const reply = await this.#sender.send(
        ['XRANGE', this.#stream, from, '+', 'COUNT', pageLength],
        { signal: this.#signal },
      );
      const entries = asArray(reply, 'XRANGE').map(toValue).map(parseStreamEntry);
      yield* entries;
      const last = entries.at(-1);
      if (last === undefined || entries.length < pageLength) return;
      from = `(${last.id}`;
    }
  }

  /**
   * Whether the stream is untrimmed. Uses XINFO on Redis 7.0 and later, otherwise the first token.
   */
  async completeness(): Promise<Known<string>> {
    if (this.#first === undefined) {
      return unknown(
        'the lock has no history stream',
        'the lock was created without history, or its Redis stream was deleted',
      );
    }
    const since = this.#first.at ?? `entry ${this.#first.id}`;
    const [reply] = await this.#sender.sendAll([['XINFO', 'STREAM', this.#stream]], {
      signal: this.#signal,
    });
    const info = pairsOf(reply instanceof Error ? [] : asArray(reply, 'XINFO'));
    const added = info.get('entries-added');
    const untrimmed = added === undefined ? this.#first.fence === 1n : added === info.get('length');
    return untrimmed
      ? known(`since the first grant of ${this.#name} (never trimmed)`)
      : partial(`since ${since}`, 'older entries were trimmed from the stream');
  }
}

/** The next grant or a missing record shows that a grant ended, but not how. */
const vanished = { how: 'lease-ended-or-deleted' } as const;

function endedBy({ type, at }: StreamEntry): FenceRecord['ended'] {
  const how = type === fencedEntryTypes.release ? 'released' : 'force-released';
  return at === undefined ? { how } : { how, at };
}

function toRecord(entry: StreamEntry, ended: FenceRecord['ended']): FenceRecord {
  const { fence, owner, at } = entry;
  return {
    fence:
      fence === undefined
        ? { kind: 'unknown', reason: 'the history entry has no fencing token' }
        : { kind: 'token', token: fence, source: 'counter' },
    owner:
      owner === undefined ? unknown('the history entry has no owner') : known(maskSecrets(owner)),
    grantedAt:
      at === undefined
        ? unknown('the acquisition entry was trimmed from the history stream')
        : known(at),
    ended,
    source: streamSource,
  };
}

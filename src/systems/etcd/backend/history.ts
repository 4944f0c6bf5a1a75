/**
 * Reconstructs a lock's past holders from the retained revisions. A delete event has no cause, so
 * only a lease that outlived it proves that the deletion was explicit. Compaction limits the
 * history, and can occur during the replay.
 */
import type { FenceRecord } from '../../../locks/model/fence.ts';
import { FencepostError } from '../../../base/domain/errors.ts';
import { known, unknown, type Known } from '../../../base/domain/known.ts';
import type { LockRef } from '../../../locks/model/lock.ts';
import type { Text } from '../../../base/domain/text.ts';
import { replayEvents } from '../client/past-events.ts';
import type { EtcdConnection } from '../client/connection.ts';
import type { LockHistory } from '../../../locks/backend.ts';
import { findLock } from './find.ts';
import { readLeases } from './leases.ts';
import { keyRange, type KeyRange, queueRange } from '../client/key-range.ts';
import { readKey, readRange } from './range.ts';
import { explainRefusal } from './refusal.ts';
import { Replay, type PastHold } from './replay.ts';
import type { EtcdContext } from './context.ts';
import type { EtcdConvention, EtcdKey } from '../conventions/types.ts';
import { maskSecrets } from '../../../locks/owner-secrets.ts';

/** Each lease takes a request, and those of older holds have rarely survived. */
const maxJudgedHolds = 200;

export function lockHistory(context: EtcdContext, ref: LockRef, signal: AbortSignal): LockHistory {
  const reader = new HistoryReader(context, signal);
  return { records: reader.records(ref), completeness: () => reader.complete };
}

class HistoryReader {
  complete: Known<string> = unknown('the history was not read completely');
  readonly #context: EtcdContext;
  readonly #connection: EtcdConnection;
  readonly #signal: AbortSignal;

  constructor(context: EtcdContext, signal: AbortSignal) {
    this.#context = context;
    this.#connection = context.connection;
    this.#signal = signal;
  }

  async *records(ref: LockRef): AsyncGenerator<FenceRecord> {
    const { name } = ref;
    try {
      for (const layout of await this.#layouts(ref)) {
        const replay = await this.#replay(name, layout);
        if (replay.isEmpty) continue;
        yield* this.#judged(replay);
        return;
      }
    } catch (error) {
      throw await explainRefusal(this.#connection, error, `what ${name} was`, this.#signal);
    }
  }

  /** The layouts to replay: the lock's current one, or both if it has no keys left. */
  async #layouts(ref: LockRef): Promise<readonly EtcdConvention['layout'][]> {
    if (ref.convention !== undefined)
      return [this.#context.conventions.byId(ref.convention).layout];
    const found = await findLock(this.#context, ref, this.#signal);
    const layout = found?.recognized?.convention.layout;
    return layout === undefined ? ['prefix', 'key'] : [layout];
  }

  async #replay(name: Text, layout: EtcdConvention['layout']): Promise<Replay> {
    const range = layout === 'key' ? keyRange(name) : queueRange(name);
    const { revision: present } = await readKey(this.#connection, name, this.#signal);
    const replay = new Replay(this.#context.conventions, name, layout);
    this.complete = known('since revision 1 (never compacted)');
    let start = 1n;
    for (;;) {
      const request = { ...range, first: start, last: present };
      const compacted = await replayEvents(this.#connection, request, replay, this.#signal);
      if (compacted === undefined) return replay;
      // The state at the compacted revision itself can still be read; the events up to it cannot.
      const base = await this.#base(range, compacted);
      if (base === undefined) continue;
      const meanwhile = start > 1n || !replay.isEmpty;
      replay.restart(base, compacted);
      this.complete = known(
        meanwhile
          ? `since revision ${compacted}: the cluster compacted its history while it was read`
          : `since revision ${compacted}, the last compaction`,
      );
      start = compacted + 1n;
    }
  }

  /** Returns undefined if another compaction removed the revision. */
  async #base(range: KeyRange, revision: bigint): Promise<EtcdKey[] | undefined> {
    try {
      const keys = [];
      const how = { signal: this.#signal, revision };
      for await (const page of readRange(this.#connection, range, how)) keys.push(...page.keys);
      return keys;
    } catch (error) {
      if (error instanceof FencepostError && error.code === 'compacted') return undefined;
      throw error;
    }
  }

  async *#judged(replay: Replay): AsyncGenerator<FenceRecord> {
    const { past, holding } = replay.result();
    const deleted = past.slice(-maxJudgedHolds).filter(({ ended }) => ended.how === 'deleted');
    const states = await readLeases(
      this.#connection,
      deleted.map(({ lease }) => lease),
      { keys: false, signal: this.#signal },
    );
    for (const hold of past) {
      const isLiving = states.get(hold.lease)?.kind === 'living';
      yield toRecord(hold, isLiving || replay.isLeaseUsedAfter(hold));
    }
    if (holding !== undefined) yield { ...toRecord(holding, true), ended: { how: 'holding' } };
  }
}

function toRecord(hold: PastHold, hasLeaseOutlived: boolean): FenceRecord {
  const { ended } = hold;
  return {
    fence: { kind: 'token', token: hold.createRevision, source: 'create-revision' },
    owner: known(maskSecrets(hold.owner)),
    record: hold.key,
    ...(hold.isRewrite && { isRewrite: true }),
    grantedAt: unknown('etcd does not store the times of revisions'),
    ended:
      ended.how === 'deleted' && !hasLeaseOutlived && hold.lease !== 0n
        ? { ...ended, how: 'lease-ended-or-deleted' }
        : ended,
    source: 'etcd revisions',
  };
}

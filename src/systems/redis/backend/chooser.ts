/** Decides which records of a page are listed, and counts the others. */
import type { LockSnapshot, Marker } from '../../../locks/model/lock.ts';
import { countWord } from '../../../base/domain/amount.ts';
import { parseText, type Text } from '../../../base/domain/text.ts';
import type { ListTally, LockQuery } from '../../../locks/backend.ts';
import { namesData } from '../../../locks/conventions/lock-names.ts';
import { processInValue } from '../../../locks/conventions/owner-shape.ts';
import { MarkerFamilies } from '../../../locks/markers.ts';
import { countOther } from '../../../locks/tally.ts';
import { mayLimitWork } from '../conventions/member.ts';
import { plainRedis } from '../conventions/plain.ts';
import type { RedisConvention, RedisRecord } from '../conventions/types.ts';
import type { Candidate } from './complete-candidates.ts';
import { minIdleMs } from './idle-time.ts';
import { absentRecord, type Page } from './page.ts';
import {
  isLock,
  markerContent,
  ownerOfHelper,
  recognize,
  type RecognizedKey,
  type RedisConventions,
} from '../conventions/recognize.ts';
import { maxNameChars } from './scripts/read.ts';
import { Recent } from './scan/recent.ts';
import { toSnapshot, type SnapshotContext } from './snapshot.ts';

/** A token that lasts longer is more likely a session. */
const maxTrustedTtlMs = 3_600_000;

const plainGuess: RecognizedKey = { ...surely(plainRedis), confidence: 'low' };

export class Chooser {
  readonly #context: SnapshotContext;
  readonly #conventions: RedisConventions;
  readonly #query: LockQuery;
  readonly #tally: ListTally;
  readonly #locks = new Recent<Text>();
  /**
   * Locks found only by their queue. Tracked separately, because the scan may still find the lock
   * key.
   */
  readonly #orphans = new Recent<Text>();
  readonly #isLockName: (name: Text) => boolean;
  readonly #withFields: readonly RedisConvention[];
  readonly #keepers: readonly RedisConvention[];
  readonly #bySiblings: readonly RedisConvention[];

  constructor(
    context: SnapshotContext,
    conventions: RedisConventions,
    query: LockQuery,
    tally: ListTally,
  ) {
    this.#context = context;
    this.#bySiblings = conventions.all.filter(({ isListedBySiblings }) => isListedBySiblings);
    this.#conventions = conventions;
    this.#query = query;
    this.#tally = tally;
    this.#withFields = conventions.all.filter(({ fieldLocks }) => fieldLocks !== undefined);
    this.#keepers = conventions.all.filter((one) => 'isBookkeeping' in one);
    this.#isLockName = conventions.lockNames(query.lockPatterns);
  }

  choose(page: Page): Candidate[] {
    this.#tally.hidden += page.hidden;
    this.#tally.read += page.discarded ?? 0;
    this.#tally.others += page.discarded ?? 0;
    const chosen: Candidate[] = [];
    for (const one of page.records) {
      this.#tally.read += 1;
      if (one.key.length > maxNameChars) {
        this.#skip(one);
        continue;
      }
      const candidate = this.classify(one);
      if (candidate === undefined) continue;
      const shown = candidate.record.type === 'none' ? this.#orphans : this.#locks;
      if (shown.add(lockKey(candidate))) chosen.push(candidate);
    }
    return chosen;
  }

  #skip({ key }: RedisRecord): void {
    this.#tally.others += 1;
    const start = parseText(key.slice(0, 60));
    if (!this.#isLockName(start) || this.#tally.outOfReach !== undefined) return;
    this.#tally.outOfReach = [
      `keys with names of over ${countWord(maxNameChars)} characters are not listed, such as ${start}…`,
    ];
  }

  readonly countHidden = (): void => {
    this.#tally.hidden += 1;
  };

  readonly classify = (record: RedisRecord): Candidate | undefined => {
    // The key was removed between SCAN and the read.
    if (record.type === 'none') return undefined;
    const helper = ownerOfHelper(record.key, this.#conventions);
    if (helper !== undefined) {
      if (!this.#conventions.all.includes(helper.convention)) return undefined;
      if (helper.convention.outlives?.(record.key) !== true) return undefined;
      return this.#wanted({
        record: absentRecord(helper.lock, record.serverTimeMs),
        recognized: surely(helper.convention),
      });
    }
    const hash = record.type === 'hash' ? this.#hashOfLocks(record) : undefined;
    return hash === undefined ? this.#ownRecord(record) : this.#wanted(hash);
  };

  #ownRecord(record: RedisRecord): Candidate | undefined {
    const recognized = recognize(record, this.#isLockName, this.#conventions);
    const convention =
      (recognized?.confidence ?? 'low') === 'low'
        ? this.#bySiblings.find((one) => one.isAmbiguous?.(record))
        : undefined;
    if (convention === undefined) return this.#asRecognized(record, recognized);
    const otherwise = (): Candidate | undefined => this.#asRecognized(record, recognized);
    return this.#wanted({ record, recognized: surely(convention), otherwise }) ?? otherwise();
  }

  #asRecognized(record: RedisRecord, recognized: RecognizedKey | undefined): Candidate | undefined {
    if (this.#isLock(record, recognized)) return this.#wanted({ record, recognized });
    const isClaimed = recognized !== undefined;
    if (this.#query.all) return this.#wanted({ record, recognized, maybeData: isClaimed });
    if (this.#keepers.some((one) => one.isBookkeeping?.(record))) {
      this.#tally.others += 1;
      return undefined;
    }
    const isSought = this.#query.isSought?.(record.key);
    countOther(this.#tally, record.key, {
      isLockName: this.#isLockName(record.key),
      isClaimed: isClaimed || mayLimitWork(record),
      isSought,
    });
    this.#addMarker(record, recognized, isSought);
    return undefined;
  }

  /** A marker with an idle time is always collected, because this read may have reset that time. */
  #addMarker(
    record: RedisRecord,
    recognized: RecognizedKey | undefined,
    isSought: boolean | undefined,
  ): void {
    const idleMs = minIdleMs(record);
    const isRanked = this.#query.withMarkers === true && isSought !== false;
    if (!isRanked && idleMs === undefined) return;
    const content = markerOf(record, recognized);
    if (content === undefined) return;
    const { key: name, ttlMs } = record;
    const ofTtl = ttlMs === undefined ? 'markers' : 'expiringMarkers';
    const isNamed = isSought ?? (this.#query.pattern ?? '*') !== '*';
    const asLock = (): LockSnapshot => toSnapshot(this.#context, record, recognized ?? plainGuess);
    (this.#tally[isRanked ? ofTtl : 'unrankedMarkers'] ??= new MarkerFamilies(isNamed)).add(
      { name, ...content, ttlMs, idleMs, process: processOf(record) },
      { asLock, atMs: performance.now() },
    );
  }

  #isLock(record: RedisRecord, recognized: Candidate['recognized']): boolean {
    const isLease = (record.ttlMs ?? Infinity) <= maxTrustedTtlMs;
    const isTrusted = this.#query.trustsPattern === true && recognized !== undefined && isLease;
    return isTrusted || isLock(record, recognized, this.#isLockName);
  }

  #hashOfLocks(record: RedisRecord): Candidate | undefined {
    const convention = this.#withFields.find(({ fieldLocks }) => fieldLocks?.isHash(record.key));
    if (convention === undefined) return undefined;
    return { record, recognized: surely(convention), holdsLocks: true };
  }

  #wanted(candidate: Candidate): Candidate | undefined {
    const { conventions } = this.#query;
    if (conventions === undefined) return candidate;
    const { recognized } = candidate;
    const ids =
      recognized === undefined ? [] : [recognized.convention.id, ...recognized.candidates];
    return ids.some((id) => conventions.includes(id)) ? candidate : undefined;
  }
}

/** The canonical key of a lock that can be found by several keys. */
function lockKey({ record, recognized }: Candidate): Text {
  const name = recognized?.convention.nameOf?.(record.key);
  return name === undefined ? record.key : (recognized?.convention.keyOf?.(name) ?? record.key);
}

function markerOf(
  record: RedisRecord,
  recognized: RecognizedKey | undefined,
): Pick<Marker, 'holds' | 'note'> | undefined {
  const note = recognized?.convention.blocksWork?.(record);
  const holds = note === undefined ? markerContent(record) : 'owner';
  return holds && { holds, note };
}

function processOf({ key, value }: RedisRecord): Text | undefined {
  const process = value === undefined ? undefined : processInValue(value);
  return process === undefined || namesData(key) ? undefined : process;
}

export function surely(convention: RedisConvention): RecognizedKey {
  return { convention, confidence: 'high', candidates: [], forced: false };
}

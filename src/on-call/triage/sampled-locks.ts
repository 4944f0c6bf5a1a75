/** Adds the samples of several targets to the locks of their listings. Pure. */
import type { LockSnapshot } from '../../locks/model/lock.ts';
import { withRequests } from '../../locks/model/requests.ts';
import type { RequestSample, WantedRecord } from '../../locks/request-sampler.ts';
import { globMatcher } from '../../base/domain/glob.ts';

export class SampledLocks {
  readonly #samples: readonly (RequestSample | undefined)[];
  readonly #findsOthers: boolean;
  readonly #matches: (name: string) => boolean;
  readonly #listed = new Set<WantedRecord>();

  /** @param pattern a glob, a prefix or a word, which the names of other records must contain */
  constructor(
    samples: readonly (RequestSample | undefined)[] = [],
    pattern?: string,
    findsOthers = true,
  ) {
    this.#samples = samples;
    this.#findsOthers = findsOthers;
    this.#matches = globMatcher([`*${pattern ?? ''}*`]);
  }

  /** Undefined if no target was sampled. */
  get sampledMs(): number | undefined {
    return this.#samples.find((one) => one !== undefined)?.sampledMs;
  }

  /** For another listing of the same targets, without a pattern. */
  restarted(): SampledLocks {
    return new SampledLocks(this.#samples, undefined, this.#findsOthers);
  }

  /** Returns the lock with its requests. Its record is then no longer one of `unlisted`. */
  listed(lock: LockSnapshot, target: number): LockSnapshot {
    const sample = this.#samples[target];
    if (sample === undefined) return lock;
    const requests = sample.requestsFor(lock);
    for (const one of sample.wanted)
      if (one.requests === requests || lock.helpers.includes(one.name)) this.#listed.add(one);
    return withRequests(lock, requests);
  }

  /** The records that clients kept asking for, and that the listing did not report. */
  unlisted(target: number): readonly WantedRecord[] {
    const wanted = this.#findsOthers ? (this.#samples[target]?.wanted ?? []) : [];
    return wanted.filter((one) => !this.#listed.has(one) && this.#matches(one.name));
  }
}

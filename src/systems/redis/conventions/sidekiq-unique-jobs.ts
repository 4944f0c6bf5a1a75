/**
 * sidekiq-unique-jobs 9.0: a hash `<digest>:LOCKED` of job ID → metadata, and a sorted set
 * `uniquejobs:digests` of all locked digests. Locks with the queue keys of older versions are
 * recognized but cannot be released.
 * @see mhenrixon/sidekiq-unique-jobs@76aa8c9 lib/sidekiq_unique_jobs/lua
 */
import { known, unknown } from '../../../base/domain/known.ts';
import type { Confidence } from '../../../locks/model/lock.ts';
import { parseText, stringToText, type Text } from '../../../base/domain/text.ts';
import type { Decoded } from '../../../locks/conventions/convention.ts';
import { sidekiqJobs } from './jobs/sidekiq.ts';
import { bareRelease, entryOf } from './parts.ts';
import { heldSince } from './string-lock.ts';
import type { RedisConvention, RedisGrant, RedisRecord } from './types.ts';

const suffix = ':LOCKED';
const digests = stringToText('uniquejobs:digests');
const jobId = /^[0-9a-f]{24}$/;
/** Versions 7 and 8 also store the last job ID under the digest itself. It blocks nothing. */
const digestKey = /uniquejobs:[0-9a-f]{32}(?::RUN)?$/;
/** Key suffixes of older versions. */
const olderParts = ['QUEUED', 'PRIMED', 'INFO'];

export const sidekiqUniqueJobs: RedisConvention = {
  id: 'sidekiq-unique-jobs',
  title: 'sidekiq-unique-jobs lock',
  renewal: 'never',
  shapeOnly: { confidence: 'medium' },
  recognises: '<digest>:LOCKED, hash of job ids',
  system: 'redis',
  types: ['hash'],
  job: sidekiqJobs,
  matches({ key, fields }): Confidence | undefined {
    if (!key.endsWith(suffix) || fields === undefined || fields.size === 0) return undefined;
    return [...fields.keys()].every((name) => jobId.test(name)) ? 'high' : 'medium';
  },
  siblings: ({ key }) => olderKeys(key).map((one) => ({ key: one, what: 'key' })),
  keyOf: (name) => parseText(name + suffix),
  keysMatching: (pattern) => [parseText(pattern + suffix)],
  nameOf: (key) => (key.endsWith(suffix) ? digestOf(key) : undefined),
  isBookkeeping: ({ key, value }) => digestKey.test(key) && jobId.test(value ?? ''),
  decode,
  grantOf,
  release(record) {
    const older = record.siblings.size > 0;
    return {
      ...bareRelease,
      tidy: [{ command: 'ZREM', key: digests, argument: digestOf(record.key), when: 'emptied' }],
      hold: {
        as: 'nothing',
        reason: '--hold cannot take over this lock: only a Sidekiq job can hold it',
      },
      ...(older ? { forbidden: olderVersion } : {}),
    };
  },
};

const olderVersion =
  "this lock has queue keys from an older sidekiq-unique-jobs version; release it with that library's tools";

function digestOf(key: Text): Text {
  return parseText(key.slice(0, -suffix.length));
}

function olderKeys(key: Text): Text[] {
  return olderParts.map((part) => parseText(`${digestOf(key)}:${part}`));
}

function decode(record: RedisRecord): Decoded {
  const jobs = [...(record.fields?.keys() ?? [])];
  return {
    state: jobs.length === 0 ? 'free' : record.ttlMs === undefined ? 'no-ttl' : 'held',
    mode: jobs.length > 1 ? 'semaphore' : 'exclusive',
    holders: known(
      jobs.map((owner) => ({ owner, place: unknown('a job ID contains no host name'), holds: 1 })),
    ),
    waiters: {
      kind: 'unknown',
      reason: 'duplicate jobs do not wait: they are dropped or retried later',
    },
    fence: { kind: 'none' },
    heldForMs: heldSince(acquiredAtMs(record), record),
    helpers: [...record.siblings.keys()],
    notes: record.siblings.size === 0 ? [] : [olderNote],
    weakOwner: false,
  };
}

/** A job's value is the time of its grant in epoch seconds, alone or in its metadata. */
function acquiredAtMs({ fields }: RedisRecord): number | undefined {
  const times = [...(fields?.values() ?? [])].flatMap(
    (value) => /(?:^|"time":)(\d{10}(?:\.\d+)?)(?:$|[,}])/.exec(value)?.[1] ?? [],
  );
  return times.length === 0 ? undefined : Math.floor(Number(times.sort()[0]) * 1000);
}

const olderNote = { code: 'older-version', severity: 'info', text: olderVersion } as const;

function grantOf(record: RedisRecord, holder: Text | undefined): RedisGrant | undefined {
  const job = entryOf([...(record.fields ?? [])], holder, ([name]) => name);
  if (job === undefined) return undefined;
  return {
    key: record.key,
    type: 'hash',
    want: job,
    exact: false,
    part: { remove: [job[0]], idle: [] },
  };
}

/**
 * resque-lock: `lock:<Class>-[args]` → `true`, with no owner or TTL. The key is set when the job is
 * queued and deleted when it finishes, so a killed worker leaves it forever. Version 1.1 stores a
 * deadline in epoch seconds instead, after which the next job takes the key over.
 * @see defunkt/resque-lock@22f276b lib/resque/plugins/lock.rb
 */
import type { Confidence } from '../../../locks/model/lock.ts';
import type { Text } from '../../../base/domain/text.ts';
import { valueOf } from '../../../base/domain/known.ts';
import { ttlLease } from './parts.ts';
import { stringLock } from './string-lock.ts';
import type { RedisConvention } from './types.ts';

/** A Ruby class name, with an optional Resque namespace. */
const jobKey = /^(?:.+:)?lock:[A-Z][\w:]*-/;

const deadline = /^[12]\d{9}$/;

const base = stringLock({
  id: 'resque-lock',
  title: 'resque-lock',
  renewal: 'never',
  recognises: 'lock:<Class>-<args> → true, or a deadline',
  matches,
  // A job can override the key name.
  fits: (value) => value === 'true' || deadline.test(value),
  owner: () => undefined,
  shared: 'is a constant or a time',
  warnings: [
    'the job may still be queued or running; the lock record does not show its state',
    'resque-lock releases without checking the owner, so the old job may delete the next holder’s lock',
  ],
});

export const resqueLock: RedisConvention = {
  ...base,
  decode(record) {
    const decoded = base.decode(record);
    const leftMs = Number(record.value) * 1000 - (valueOf(record.serverTimeMs) ?? NaN);
    if (record.ttlMs !== undefined || !(leftMs > 0)) return decoded;
    const notes = decoded.notes.filter(({ code }) => code !== 'no-ttl');
    return { ...decoded, state: 'held', lease: ttlLease(leftMs), notes };
  },
};

function matches(value: Text, key: Text): Confidence | undefined {
  if (!(value === 'true' || deadline.test(value)) || !jobKey.test(key)) return undefined;
  if (key.includes('-[')) return 'high';
  return value === 'true' ? 'medium' : undefined;
}

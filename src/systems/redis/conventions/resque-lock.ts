/**
 * resque-lock: `lock:<Class>-[args]` → `true`, with no owner or TTL. The key is set when the job is
 * queued and deleted when it finishes, so a killed worker leaves it forever.
 * @see defunkt/resque-lock@22f276b lib/resque/plugins/lock.rb
 */
import type { Confidence } from '../../../locks/model/lock.ts';
import type { Text } from '../../../base/domain/text.ts';
import { stringLock } from './string-lock.ts';

/** A Ruby class name, with an optional Resque namespace. */
const jobKey = /^(?:.+:)?lock:[A-Z][\w:]*-/;

export const resqueLock = stringLock({
  id: 'resque-lock',
  title: 'resque-lock',
  renewal: 'never',
  recognises: 'lock:<Class>-<args> → true',
  matches,
  // A job can override the key name.
  fits: (value) => value === 'true',
  owner: () => undefined,
  shared: 'is "true" for every job',
  warnings: [
    'the job may still be queued or running; the lock record does not show its state',
    'resque-lock releases without checking the owner, so the old job may delete the next holder’s lock',
  ],
});

function matches(value: Text, key: Text): Confidence | undefined {
  if (value !== 'true' || !jobKey.test(key)) return undefined;
  return key.includes('-[') ? 'high' : 'medium';
}

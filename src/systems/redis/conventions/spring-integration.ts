/**
 * Spring Integration's RedisLockRegistry. Pub/sub waiters use PSUBSCRIBE `<registry>-channel:*`, and
 * sleep for a whole lease unless they are notified. Spin lock waiters poll.
 * @see spring-projects/spring-integration@f369e89 RedisLockRegistry.java
 */
import { parseText, type Text } from '../../../base/domain/text.ts';
import { tokenShape } from '../../../locks/conventions/token-shapes.ts';
import { usuallyAfter } from '../../../locks/conventions/renewal.ts';
import { bareRelease } from './parts.ts';
import { stringLock } from './string-lock.ts';
import type { RedisConvention, RedisMessage } from './types.ts';

export const springIntegration: RedisConvention = {
  ...stringLock({
    id: 'spring-integration',
    title: 'Spring Integration lock',
    // Only with a renewalTaskScheduler.
    renewal: usuallyAfter(1 / 3),
    recognises: '<registry>:<name> → uuid',
    wakes: 'PUBLISH <registry>-channel:<registry>:<name> and the key',
    matches: (value, key) =>
      key.indexOf(':') > 0 && tokenShape(value) === 'uuid' ? 'low' : undefined,
    shared: 'is shared by all threads that use the same lock registry',
    waiters: {
      hidden: 'waiters use pattern subscriptions, which Redis does not count per lock',
    },
  }),
  release: ({ key }) => ({
    ...bareRelease,
    publish: unlockMessages(key),
    hold: { as: 'string' },
  }),
};

/** For the generic conventions, which are selected for Spring's records by default. */
export function notifyingSpring(convention: RedisConvention): RedisConvention {
  return {
    ...convention,
    release(record, decoded) {
      const release = convention.release(record, decoded);
      return springIntegration.matches(record) === undefined
        ? release
        : { ...release, publishInCase: unlockMessages(record.key) };
    },
  };
}

/** A registry name may contain colons. Addresses up to four possible names, shortest first. */
function unlockMessages(key: Text): RedisMessage[] {
  const ends = [...key.matchAll(/:/g)].map(({ index }) => index).filter((at) => at > 0);
  return ends
    .slice(0, 4)
    .map((at) => ({ channel: parseText(`${key.slice(0, at)}-channel:${key}`), message: key }));
}

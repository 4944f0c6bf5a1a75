/**
 * ShedLock on Redis: a string `ADDED:<ISO time>@<host>:<uuid>` that identifies the job's host. With
 * lockAtLeastFor, the key can remain after the job has finished.
 * @see lukas-krecan/ShedLock@2495b14 RedisLockProvider
 */
import { known, unknown } from '../../../base/domain/known.ts';
import { parseText, type Text } from '../../../base/domain/text.ts';
import type { Decoded } from '../../../locks/conventions/convention.ts';
import { shedLockKeepAlive } from '../../../locks/conventions/renewal.ts';
import { stringLock } from './string-lock.ts';
import type { RedisConvention } from './types.ts';

const shape = /^ADDED:(\d{4}-\d\d-\d\dT[0-9:.]+Z?)@([^:]+)(?::(.+))?$/;

const base = stringLock({
  id: 'shedlock-redis',
  title: 'ShedLock job lock',
  renewal: shedLockKeepAlive,
  recognises: '<name> → ADDED:<time>@<host>:<uuid>',
  fits: () => false,
  matches: (value) => (value.startsWith('ADDED:') && shape.test(value) ? 'high' : undefined),
  owner: (value) => hostIn(value) ?? value,
  place(value) {
    const host = hostIn(value);
    return host === undefined
      ? unknown('the value does not match the selected lock format')
      : known({ host, source: 'value' });
  },
  grantedAtMs: (value) => Date.parse(shape.exec(value)?.[1] ?? ''),
  warnings: [
    'unless safe update is enabled, ShedLock releases without checking the owner, so the old run may delete the next run’s lock',
  ],
});

export const shedlockRedis: RedisConvention = {
  ...base,
  decode(record): Decoded {
    const decoded = base.decode(record);
    return {
      ...decoded,
      // The owner is a host, so only the whole value identifies the grant.
      holders: withRecord(decoded.holders, record.value),
      notes: [
        ...decoded.notes,
        {
          code: 'may-be-finished',
          severity: 'info',
          text: 'the job may have finished: ShedLock keeps the key until lockAtLeastFor has elapsed',
        },
      ],
    };
  },
};

function hostIn(value: Text): Text | undefined {
  const host = shape.exec(value)?.[2];
  return host === undefined ? undefined : parseText(host);
}

function withRecord(holders: Decoded['holders'], value: Text | undefined): Decoded['holders'] {
  if (holders.kind === 'unknown' || value === undefined) return holders;
  return { ...holders, value: holders.value.map((one) => ({ ...one, record: value })) };
}

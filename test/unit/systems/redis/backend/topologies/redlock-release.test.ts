import { expect, test } from 'vitest';
import { known } from '../../../../../../src/base/domain/known.ts';
import type { IdentityRecord } from '../../../../../../src/locks/model/lock.ts';
import { stringToText } from '../../../../../../src/base/domain/text.ts';
import { ConventionSet } from '../../../../../../src/locks/conventions/convention-set.ts';
import { toIdentity } from '../../../../../../src/systems/redis/backend/release/identity.ts';
import { previewRedlock } from '../../../../../../src/systems/redis/backend/topologies/redlock-release.ts';
import { redisConventions } from '../../../../../../src/systems/redis/conventions/built-in.ts';
import { plainRedis } from '../../../../../../src/systems/redis/conventions/plain.ts';
import type { RedisConvention } from '../../../../../../src/systems/redis/conventions/types.ts';
import { lockOf } from '../../../../../helpers/looks.ts';

const convention: RedisConvention = {
  ...plainRedis,
  id: 'with-metadata',
  release: (...args) => ({ ...plainRedis.release(...args), alsoDelete: [stringToText('meta')] }),
};

test('a Redlock plan lists every deleted key on every server, escaped once', () => {
  const key = stringToText('lock\n');
  const identity = toIdentity({ database: 0, runId: 'r' }, convention, {
    system: 'redis',
    key,
    type: 'string',
    ttlMs: 1000,
    value: stringToText('A'),
    siblings: new Map(),
    serverTimeMs: known(1),
  });
  const grants = ['a:1', 'b:1'].map((endpoint) => ({
    endpoint,
    expect: identity.expect,
    record: identity.record,
  }));
  const record = JSON.stringify({ nodes: 3, grants }) as IdentityRecord;
  const lock = { ...lockOf({}), identity: { expect: identity.expect, record } };
  const { deletes } = previewRedlock(new ConventionSet([convention], redisConventions), lock, {});
  expect(deletes.map((one) => one.record)).toEqual([
    `${key} on a:1`,
    'meta on a:1',
    `${key} on b:1`,
    'meta on b:1',
  ]);
});

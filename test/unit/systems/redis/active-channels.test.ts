import { expect, test } from 'vitest';
import { neverAborted } from '../../../../src/base/domain/waiting.ts';
import { activeChannels } from '../../../../src/systems/redis/backend/waiters/channels.ts';
import type { RedisConnection } from '../../../../src/systems/redis/client/connection.ts';
import { partial } from '../../../helpers/partial.ts';

test('channels are found if INFO does not count them', async () => {
  const info = Buffer.from('# Stats\r\nevicted_keys:0\r\n');
  const answer = ([name, what]: readonly unknown[]): unknown => {
    if (name === 'INFO') return info;
    return what === 'CHANNELS' ? [Buffer.from('lock-released:import')] : [];
  };
  const server = partial<RedisConnection>({
    send: (command: readonly unknown[]) => Promise.resolve(answer(command)),
    sendAll: (commands: readonly (readonly unknown[])[]) => Promise.resolve(commands.map(answer)),
  });
  expect(await activeChannels(server, { signal: neverAborted() })).toEqual({
    kind: 'known',
    value: ['lock-released:import'],
  });
});

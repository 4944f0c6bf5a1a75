import { expect, test } from 'vitest';
import {
  readEphemerals,
  readSessionTable,
} from '../../../../../src/systems/zookeeper/client/dump.ts';
import { fakeMember, httpReply, ownConnection } from '../fake-member.ts';

const text =
  'SessionTracker dump:\nGlobal Sessions(2):\n0x1\t4000ms\n0x2\t4000ms\n' +
  'ephemeral nodes dump:\nSessions with Ephemerals (1):\n0x2:\n\t/a\n\t/b\n' +
  'Connections dump:\n\tip: /127.0.0.1:50774 sessionId: 0x3\n';
const cutAt = (part: string) => text.slice(0, text.indexOf(part));
const [sessions, paths, unknown] = [
  { value: [1n, 2n] },
  { value: ['/a', '/b'] },
  { kind: 'unknown' },
];
const follower = {
  expiry_time_to_session_ids: {},
  session_id_to_ephemeral_paths: { 2: ['/a', '/b'] },
};

test.each([
  ['complete text', {}, text, [sessions, paths]],
  ['text truncated in the sessions', {}, cutAt('0x2'), [unknown, unknown]],
  ['text truncated in the paths', {}, cutAt('\t/b'), [sessions, unknown]],
  ['missing AdminServer fields', {}, '', [unknown, unknown]],
  ['only the AdminServer of a follower', follower, '', [unknown, paths]],
  ['the AdminServer of another server', { ...follower, connections: [] }, '', [unknown, unknown]],
  ['both sources of a follower', follower, text, [sessions, paths]],
])('reads a dump with %s', async (_, body, word, expected) => {
  const target = await fakeMember((request) =>
    request === 'dump' ? word : httpReply({ connections: [ownConnection], ...body }),
  );
  expect([
    await readSessionTable(target, 10_000),
    await readEphemerals(target, 2n, 10_000),
  ]).toMatchObject(expected);
});

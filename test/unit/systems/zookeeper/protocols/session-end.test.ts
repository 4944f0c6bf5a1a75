import { expect, onTestFinished, test } from 'vitest';
import { SessionTrack } from '../../../../../src/systems/zookeeper/protocols/sessions.ts';
import { fakeMember, httpReply, ownConnection } from '../fake-member.ts';

const [observer, holder] = [1n, 2n];

/** A member that lists the holder's connection, whether or not its session is in the table. */
const members = {
  AdminServer: (request: string, live: bigint[], port: number) => {
    const body = request.includes('/dump')
      ? { expiry_time_to_session_ids: { 500: [], 1000: live.map(Number) } }
      : {
          connections: [
            ownConnection,
            {
              session_id: Number(holder),
              session_timeout: 60_000,
              remote_socket_address: `127.0.0.1:${port}`,
            },
          ],
        };
    return httpReply(body);
  },
  'four-letter words': (request: string, live: bigint[], port: number) =>
    request.startsWith('dump')
      ? `SessionTracker dump:\n${live.map((id) => `\t0x${id}\n`).join('')}ephemeral nodes dump:\n` +
        `Connections dump:\n\tip: /127.0.0.1:${port} sessionId: 0x${holder}\n`
      : ` /127.0.0.1:${port}[1](queued=0,recved=2,sent=1,sid=0x${holder},lop=NA,to=60000)\n`,
};

for (const [source, reply] of Object.entries(members)) {
  test.each([
    ['closed', 'original', 'omits it', [observer]],
    ['alive', 'new', 'lists it', [observer, holder]],
    ['alive', 'original', 'is not available', []],
    ['unknown', 'new', 'is not available', []],
  ])(
    `${source}: a session is %s on its %s connection if the session table %s`,
    async (fate, connection, _, live) => {
      let clientPort = 50_774;
      const target = await fakeMember((request) => reply(request, live, clientPort));
      const track = new SessionTrack(target, 10_000);
      onTestFinished(() => {
        track.close();
      });
      const nowMs = performance.now();
      const answered = { session: observer, afterMs: nowMs };
      await track.follow([{ session: holder, heardAfterMs: nowMs, answered }]);
      if (connection === 'new') clientPort += 1;
      expect(await track.endOf(holder)).toMatchObject({ fate });
    },
  );
}

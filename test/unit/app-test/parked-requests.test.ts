import { Socket } from 'node:net';
import { expect, it } from 'vitest';
import { ParkedRequests } from '../../../src/app-test/instance/parked-requests.ts';
import { Trace } from '../../../src/app-test/traffic/trace.ts';
import { Tap } from '../../../src/chaos/proxy/tap.ts';
import { RedisCodec } from '../../../src/systems/redis/app/wire.ts';

const incr = (key: string) => `*2\r\n$4\r\nINCR\r\n$${key.length}\r\n${key}\r\n`;
const send = (trace: Trace, key: string) =>
  trace.add('A', 'lock', { text: `INCR ${key}`, effect: 'write' }, false);

it.each([
  ['round', 'delayed', false],
  ['beat', 'answered long ago', false],
  ['done', 'answered long ago', true],
  ['other', 'delayed', true],
])(
  'with INCR %s behind a parked round, and a request that was %s, work is held up: %s',
  async (key, state, expected) => {
    const trace = new Trace();
    const parked = new ParkedRequests(trace);
    const earlier = send(trace, 'beat');
    if (state !== 'delayed') earlier.repliedMs = performance.now() - 5000;
    const forwarded: unknown[] = [];
    const forward = (one: unknown) => forwarded.push(one);
    const tap = new Tap(
      new RedisCodec(),
      {
        admit(request) {
          parked.add(Object.assign(trace.add('A', 'lock', request, false), { ordinal: 0 }));
          return Promise.resolve(undefined);
        },
        queueBehind: (request) => parked.queueBehind(request),
        undecodable: forward,
      },
      { client: new Socket(), toServer: forward, toClient: forward },
    );
    await tap.fromClient(Buffer.from(incr('round') + incr(key)));
    expect(parked.holdsUp(['beat', 'done'].map((one) => send(new Trace(), one)))).toBe(expected);
    expect(forwarded).toEqual([]);
  },
);

it('does not take a poll beside a parked round for work', () => {
  const trace = new Trace();
  const parked = new ParkedRequests(trace);
  const poll = send(trace, 'poll');
  const round = Object.assign(send(trace, 'round'), { ordinal: 0 });
  parked.add(round);
  parked.queueBehind(round.request)?.(poll.request);
  expect([parked.holdsUp([]), parked.holdsUp([], [poll.signature])]).toEqual([true, false]);
});

import { Socket } from 'node:net';
import { expect, it, vi } from 'vitest';
import { InstanceValve } from '../../../../src/app-test/instance/valve.ts';
import { emptyStore } from '../../../../src/app-test/testbed/servers.ts';
import { joinScopes } from '../../../../src/app-test/lock/grant.ts';
import { LockTracker } from '../../../../src/app-test/lock/tracker.ts';
import { splitterBy } from '../../../../src/chaos/proxy/framing.ts';
import { boundedPayloads, maxKeptBytes } from '../../../../src/chaos/proxy/size-limits.ts';
import { Tap } from '../../../../src/chaos/proxy/tap.ts';
import type { WireCodec } from '../../../../src/chaos/proxy/wire.ts';

const mib = Buffer.alloc(2 ** 20);

it('moves a frame of 1,000 chunks only a few times', () => {
  const buffers = new Set<ArrayBufferLike>();
  const splitter = splitterBy(({ buffer, length }) => {
    buffers.add(buffer);
    return length === 1_000_000 ? length : undefined;
  });
  const chunks = Array.from({ length: 1000 }, (_, at) => Buffer.alloc(1000, at));
  const [frame] = chunks.flatMap((chunk) => splitter.push(chunk));
  expect(frame?.equals(Buffer.concat(chunks))).toBe(true);
  expect(buffers.size).toBeLessThan(8);
});

it('keeps both ends of a long payload, and tells payloads apart by their middle', () => {
  const kept = (middle: string) =>
    Buffer.concat(
      boundedPayloads([Buffer.from('first'), mib, Buffer.from(middle), mib, Buffer.from('last')]),
    );
  expect(kept('a').length).toBeLessThan(3 * maxKeptBytes);
  expect([kept('a').includes('first'), kept('a').includes('last')]).toEqual([true, true]);
  expect([kept('a').equals(kept('a')), kept('a').equals(kept('b'))]).toEqual([true, false]);
});

it.each([
  ['fromClient', false, 1],
  ['fromServer', false, 1],
  ['fromClient', true, 0],
] as const)('200 MiB %s, in many messages: %s, give %i errors', async (side, isSplit, count) => {
  const onError = vi.fn();
  const valve = new InstanceValve('A', new LockTracker(emptyStore, joinScopes([]), false), {
    channel: 'lock',
  }).on('failed', onError);
  const frames = (bytes: Buffer) => (isSplit ? [{ bytes, completed: [] }] : []);
  const codec: WireCodec = { serial: true, fromClient: frames, fromServer: frames };
  const output = { client: new Socket(), toServer: vi.fn(), toClient: vi.fn() };
  const tap = new Tap(codec, valve.forChannel('db'), output);
  for (let sent = 0; sent < 200; sent += 1) await tap[side](mib);
  const refusal = { code: 'not-finished', message: expect.stringContaining('128 MiB') as string };
  expect(onError.mock.calls).toMatchObject(Array(count).fill([{ problem: refusal }]));
});

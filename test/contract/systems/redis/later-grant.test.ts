/** One owner acquires a lock again, at each moment between the inspection and the write. */
import { connect } from 'node:net';
import type { Redis } from 'ioredis';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { expectValue } from '../../../../src/locks/model/grant-marks.ts';
import { parseText } from '../../../../src/base/domain/text.ts';
import type { RecordedHold } from '../../../../src/on-call/recordings/recorded-holds.ts';
import type { Backend } from '../../../../src/locks/backend.ts';
import { parseTarget } from '../../../../src/systems/registry.ts';
import { useLab } from '../../../helpers/servers.ts';
import { listen } from '../../../helpers/tcp.ts';
import { dialoguePlan } from '../../on-call/release/dialogue-plan.ts';
import { forever } from '../../locks/backend/subject.ts';
import { openTarget, rawRedis } from './redis-seeder.ts';

const lab = useLab({ system: 'redis' });
const owner = '7d1b6c0e-52f4-4a9b-9c3e-0f6a8b2d4e71:41';
const counter = 'redisson_lock_token:{job}';
let raw: Redis;

beforeAll(async () => {
  raw = rawRedis(lab.target);
  await raw.acl('SETUSER', 'scriptless', 'on', '>pw', '~*', '&*', '+@all', '-@scripting');
  await raw.acl('SETUSER', 'timeless', 'on', '>pw', '~*', '&*', '+@all', '-time');
});
beforeEach(() => raw.flushall());
afterAll(() => {
  raw.disconnect();
});

async function open(url = lab.target): Promise<Backend> {
  const backend = await openTarget(url);
  onTestFinished(() => backend.close());
  return backend;
}

async function inspect(backend: Backend, name = 'job') {
  const lock = await backend.inspect({ name: parseText(name) }, forever);
  if (lock?.identity === undefined) throw new Error('the lock is not held');
  return { lock, value: expectValue(lock.identity), bare: lock.identity.expect };
}

const lockFor = (ttlMs: number) => raw.multi().hset('job', owner, 1).pexpire('job', ttlMs).exec();

async function sameGrant(...asked: Parameters<typeof dialoguePlan>) {
  return (await dialoguePlan(...asked)).guards.find(({ name }) => name === 'same-grant')?.state;
}

describe('between the inspection and the plan', () => {
  test('a moved deadline is refused, also with an override, and the identity stays', async () => {
    const backend = await open();
    await lockFor(600_000);
    const { value, bare } = await inspect(backend);
    expect(await sameGrant(backend, 'job', { expect: value })).toBe('ok');
    await lockFor(601_000);
    const overrides = new Map([['no-renewal', 'checked']]);
    expect(await sameGrant(backend, 'job', { expect: value, overrides })).toBe('refused');
    const refused = await dialoguePlan(backend, 'job', { expect: value });
    expect(await sameGrant(backend, 'job', { expect: refused.expectValue })).toBe('ok');
    expect(await sameGrant(backend, 'job', { expect: bare })).toBe('warn');
  });

  test('a new fencing token has changed hands', async () => {
    const backend = await open();
    await raw.multi().hset('job', owner, 1).set(counter, 12).exec();
    const { value } = await inspect(backend);
    expect(await sameGrant(backend, 'job', { expect: value })).toBe('ok');
    await raw.incr(counter);
    await expect(dialoguePlan(backend, 'job', { expect: value })).rejects.toMatchObject({
      code: 'changed-hands',
    });
  });

  test('without a TTL, the plan warns, and only a recording can show a later grant', async () => {
    const backend = await open();
    await raw.set('lock:job', owner);
    const { value, lock } = await inspect(backend, 'lock:job');
    const at = (inMs: number) => new Date(Date.now() + inMs).toISOString();
    const state = (end: object | undefined) => {
      const hold = { owner, convention: lock.recognition.convention, seenAt: at(-90_000), end };
      const recordedHolds = () => Promise.resolve([hold as RecordedHold]);
      return sameGrant(backend, 'lock:job', { expect: value, recordedHolds });
    };
    expect(await state(undefined)).toBe('warn');
    expect(await state({ at: at(-60_000), by: 'freed' })).toBe('warn');
    expect(await state({ at: at(1), by: 'rewritten' })).toBe('refused');
    expect(await state({ at: at(1), by: 'freed', afterGap: true })).toBe('refused');
    await expect(state({ at: at(1), by: 'freed' })).rejects.toMatchObject({
      code: 'changed-hands',
    });
  });
});

describe.each([
  ['a script', '', 'other-lease'],
  ['a script without TIME', 'timeless:pw@', 'other-lease'],
  ['a transaction', 'scriptless:pw@', 'WATCH'],
])('between the last read and %s', (_what, account, write) => {
  /** Runs `meanwhile` before the server receives the write. */
  async function release(name: string, meanwhile: () => Promise<unknown>) {
    const [{ host, port }] = parseTarget(lab.target).endpoints;
    let isPending = true;
    const proxy = await listen((client) => {
      const server = connect(port, host);
      let sent: Promise<unknown> = Promise.resolve();
      client.on('data', (bytes) => {
        if (isPending && bytes.includes(write)) [isPending, sent] = [false, meanwhile()];
        sent = sent.then(() => server.write(bytes));
      });
      client.on('close', () => server.destroy());
      server.on('error', () => client.destroy()).pipe(client);
    });
    onTestFinished(() => proxy.stop());
    const backend = await open(`redis://${account}127.0.0.1:${proxy.port}`);
    const { lock } = await inspect(backend, name);
    const { outcome } = await backend.release(lock, { timeoutMs: 9000, sameLease: true }, forever);
    return [outcome, await raw.exists(name), isPending];
  }

  test('an unchanged grant is released', async () => {
    await lockFor(600_000);
    await raw.set(counter, 12);
    expect(await release('job', () => raw.ping())).toEqual(['released', 0, false]);
  });

  test('a grant with a later deadline stays', async () => {
    await raw.set('lock:job', owner, 'PX', 600_000);
    const again = () => raw.set('lock:job', owner, 'PX', 660_000);
    expect(await release('lock:job', again)).toEqual(['refused', 1, false]);
  });

  test('a grant with a later token stays, and so does the token', async () => {
    await lockFor(600_000);
    await raw.set(counter, 12);
    expect(await release('job', () => raw.incr(counter))).toEqual(['changed-hands', 1, false]);
    expect(await raw.get(counter)).toBe('13');
  });
});

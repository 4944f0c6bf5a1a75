/** One application file in the lab and on live servers, with data that only the program can read. */
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { stringify } from 'yaml';
import { folders } from '../../e2e/app/folders.ts';
import { expectExit, scratchFolder, startTest } from '../../helpers/app-harness.ts';
import { startFencepost } from '../../helpers/fencepost.ts';
import { useLab, usePatientLab } from '../../helpers/servers.ts';
import { until } from '../../helpers/until.ts';
import { fewTrials } from '../size.ts';

const inLab = { lock: { system: 'redis' } };
const quickly = ['--max-pairs', '0', '--fail-fast'];

/** Runs tests of one file with one state folder, as on one machine. */
function project(spec: object) {
  const folder = scratchFolder();
  const [file, state] = [join(folder, 'app.yaml'), join(folder, 'state')];
  writeFileSync(file, stringify(spec));
  const test = (...args: string[]) =>
    startFencepost(['test', file, '--out', join(folder, 'runs'), ...quickly, ...args], {
      XDG_STATE_HOME: state,
    }).ended;
  return { test, keyLists: () => readdirSync(join(state, 'fencepost/test-keys')) };
}

it.each(['', 'script-read'])(
  'marks the read and the write of a stale write: %s',
  async (variant) => {
    const { findings, lock, trials } = await expectExit(1, folders(variant, inLab), ...quickly);
    expect(lock.names).toEqual(['folder:2']);
    expect(findings).toMatchObject([{ kind: 'http', cause: { code: 'write-after-lease' } }]);
    const { steps = [] } = trials.find(({ id }) => id === findings[0]?.trial) ?? {};
    const marked = steps.filter(({ conflict, text }) => conflict && text.includes('folder:*'));
    expect(marked.map(({ instance, text }) => `${instance} ${text.split(' ')[2]}`)).toEqual([
      variant === '' ? 'A GET' : 'A EVAL',
      'B SET',
      'A SET',
    ]);
  },
);

describe('a live Redis', () => {
  const server = useLab({ system: 'redis' });
  const live = () => ['--target', server.target, '--allow-writes', 'lock'];
  let redis: Redis;
  beforeAll(() => void (redis = new Redis(server.target)));
  beforeEach(() => redis.flushall());
  afterAll(() => redis.quit());

  it('passes the correct program, and leaves only the keys of others', async () => {
    await redis.set('theirs', '1');
    await expectExit(0, folders('fenced'), ...live(), ...fewTrials);
    expect(await redis.keys('*')).toEqual(['theirs']);
  });

  it('compares the keys of the test with those of the serial runs', async () => {
    const onlySerial = { invariants: [] };
    const { findings } = await expectExit(1, folders('', onlySerial), ...live(), ...quickly);
    expect(findings).toMatchObject([{ kind: 'serial', cause: { code: 'write-after-lease' } }]);
    await expectExit(0, folders('fenced', onlySerial), ...live(), ...quickly);
  });

  it('needs consent, and then also deletes the keys of the test without it', async () => {
    const { test, keyLists } = project(folders('fenced'));
    const refused = await test('--target', server.target);
    expect(refused).toMatchObject({ code: 3, stderr: /add --allow-writes lock/ });
    expect(await redis.exists('folder:1')).toBe(1);
    expect(await test(...live())).toMatchObject({ code: 0 });
    expect([await redis.keys('*'), keyLists()]).toEqual([[], []]);
  });

  it('uses lock.lease, and the name of the lock that the lab has found', async () => {
    const { test } = project(folders('own-deadline', { lock: { system: 'redis', lease: '3s' } }));
    expect(await test(...live())).toMatchObject({ code: 3 });
    for (const servers of [['--lab'], live()]) {
      const { code, stdout, stderr } = await test(...servers, '-o', 'json');
      expect(code, stdout + stderr).toBe(1);
      expect(JSON.parse(stdout)).toMatchObject({
        lock: { names: ['locks/folder'], leaseMs: 3000 },
        findings: [{ cause: { code: 'write-after-lease' } }],
      });
    }
  });

  it.each(['SIGINT', 'SIGKILL'] as const)('deletes its keys after %s', async (signal) => {
    const { child, ended } = startTest(folders('fenced'), ...live(), '--natural-expiry');
    const isPaused = async () => {
      const ttlMs = await redis.pttl('folder:2');
      return ttlMs > 0 && ttlMs < 1000;
    };
    await until('A is paused', isPaused, 60_000);
    child.kill(signal);
    await ended;
    await until('the keys are gone', async () => (await redis.dbsize()) === 0);
  });
});

describe('a live Sentinel', () => {
  const server = usePatientLab('redis-sentinel');

  it('fails the faulty program, and leaves nothing that the next test refuses', async () => {
    await expectExit(1, folders(), '--target', server.target, '--allow-writes', 'lock', ...quickly);
    const next = await startTest(folders(), '--target', server.target, '--list').ended;
    expect(next.code).not.toBe(5);
  });
});

/** `run core` with a worker whose queue is on the live cluster of its lock. */
import { Redis } from 'ioredis';
import { describe, expect, onTestFinished, test } from 'vitest';
import { ownQueue } from '../../e2e/app/background-work.ts';
import { expectExit, scratchFolder, tableRow } from '../../helpers/app-harness.ts';
import { expectOn, payoutWorker, useStaging } from '../../helpers/live-runs.ts';
import { useLab } from '../../helpers/servers.ts';
import { cellsWith, fewPairs, sampleOf } from '../size.ts';

const consent = ['--allow-writes', 'lock'];
const allowAll = ['--allow', 'lose-replica,lose-primary', ...consent];

const kinds = ['sentinel', 'cluster'] as const;
const workers = [
  ['faulty', 1, 'VIOLATED'],
  ['fixed', 0, 'held'],
] as const;

describe.each(kinds)('%s', (kind) => {
  const staging = useStaging(kind, { aof: true });

  test.each(sampleOf(workers, kinds.length, kinds.indexOf(kind)))(
    'the %s worker exits %i',
    async (version, exitCode, underPrimaryLoss) => {
      const file = payoutWorker(staging(), version);
      const { stdout, trials = [] } = await expectOn(
        staging(),
        exitCode,
        'run',
        'core',
        file,
        ...allowAll,
        ...fewPairs,
      );
      expect(tableRow(stdout, 'balance-matches-ledger')).toEqual(
        cellsWith(fewPairs, ['held', 'held', underPrimaryLoss]),
      );
      expect(trials.filter(({ takeover }) => !takeover)).toEqual([]);
    },
  );
});

describe('a server that other clients use', () => {
  const server = useLab({ system: 'redis' });
  const options = () => [
    '--target',
    server.target,
    '--fault',
    'pause',
    '--max-pairs',
    '0',
    ...consent,
  ];

  function connect() {
    const client = new Redis(server.target);
    onTestFinished(() => {
      client.disconnect();
    });
    return client;
  }

  test('their blocking reads go on, and their keys stay unread', async () => {
    const [admin, other] = [connect(), connect()];
    await admin.rpush('their-list', 'canary');
    const taken = other.blpop('their-queue', 0);
    const commands: string[] = [];
    const monitor = await admin.monitor();
    onTestFinished(() => {
      monitor.disconnect();
    });
    monitor.on('monitor', (_time, words: string[]) => commands.push(words.join(' ')));
    await expectExit(0, payoutWorker({ folder: scratchFolder() }, 'fixed'), ...options());
    expect(commands.filter((one) => /^keys |^(?:lrange|llen) their-/i.test(one))).toEqual([]);
    await admin.rpush('their-queue', 'task');
    expect(await taken).toEqual(['their-queue', 'task']);
  });

  test('without consent, a task that an earlier run has left ends the test, and stays', async () => {
    await connect().flushall();
    const args = options().slice(0, -consent.length);
    const { problems } = await expectExit(3, ownQueue('list later'), ...args);
    expect(problems.map(({ code }) => code)).toEqual(['not-drained']);
    expect(await connect().zcard('later')).toBeGreaterThan(0);
  });
});

import { appendFile, mkdir, mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { stringToText } from '../../../../src/base/domain/text.ts';
import { coverageOf, polledPeriods } from '../../../../src/on-call/recordings/coverage.ts';
import { knownFences } from '../../../../src/on-call/recordings/known-fences.ts';
import {
  readRecording,
  type Recording,
} from '../../../../src/on-call/recordings/read-recording.ts';
import { ofCluster } from '../../../../src/on-call/recordings/of-cluster.ts';
import { recordedLock } from '../../../../src/on-call/recordings/recorded-holds.ts';
import {
  WatchRecorder,
  type RecorderOptions,
} from '../../../../src/on-call/recordings/recorder.ts';
import { comparePolls, type Change } from '../../../../src/on-call/watch/changes.ts';
import {
  nothingSeen,
  type Memory,
  type Observation,
} from '../../../../src/on-call/watch/observation.ts';
import { lockOf, inspect, type LockFacts } from '../../../helpers/looks.ts';

const target = 'redis://127.0.0.1:6379';
const facts = { tool: 'fencepost test', targets: [target] };
let folder = '';
let file = '';
const open: WatchRecorder[] = [];

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'fencepost-recording-'));
  file = join(folder, 'locks.jsonl');
});
afterEach(async () => {
  for (const recorder of open.splice(0)) await recorder.close();
  await rm(folder, { recursive: true, force: true });
});

async function record(options?: RecorderOptions): Promise<WatchRecorder> {
  const recorder = await WatchRecorder.open(file, facts, options);
  open.push(recorder);
  return recorder;
}

/** Returns the changes from polling one lock once per second. */
function changesOver(...sights: readonly (LockFacts | 'gone')[]): readonly Change[] {
  return changesFrom(nothingSeen, 0, ...sights);
}

function changesFrom(
  before: Memory,
  startMs: number,
  ...sights: readonly (LockFacts | 'gone')[]
): readonly Change[] {
  let memory = before;
  return sights.flatMap((sight, at) => {
    const look: Observation = inspect(startMs + at * 1000, sight === 'gone' ? [] : [lockOf(sight)]);
    const step = comparePolls(memory, look);
    memory = step.memory;
    return step.changes;
  });
}

const everything = (): boolean => true;
const read = (): Promise<Recording> => readRecording(file, everything);

function add(recorder: WatchRecorder, changes: readonly Change[]): void {
  for (const change of changes) recorder.add([change], change.at);
}

describe('one recorder', () => {
  test('records the owner, fence, times and end of each grant', async () => {
    const recorder = await record();
    add(
      recorder,
      changesOver(
        { fence: 7n },
        { owners: ['B'], fence: 8n },
        { owners: ['B'], fence: 8n, ttlMs: 500 },
        'gone',
      ),
    );
    await recorder.close();
    const { holds, anomalies } = recordedLock(await read());
    expect(anomalies).toEqual([]);
    expect(
      holds.map(({ owner, fence, sawGrant, end }) => ({ owner, fence, sawGrant, end })),
    ).toEqual([
      {
        ...{ owner: 'A', fence: 7n, sawGrant: false },
        end: { at: '2026-01-01T00:00:01.000Z', how: 'before-its-lease', by: 'handed-over' },
      },
      {
        ...{ owner: 'B', fence: 8n, sawGrant: true },
        end: { at: '2026-01-01T00:00:03.000Z', how: 'lease-may-have-ended', by: 'freed' },
      },
    ]);
  });

  test('keeps the renewal with the lowest TTL and marks it late below a third of the lease', async () => {
    const recorder = await record();
    const renewedFrom = (lowMs: number): readonly LockFacts[] => [
      { ttlMs: 30_123 },
      { ttlMs: lowMs },
    ];
    const sights = [20_000, 9_000, 15_000].flatMap(renewedFrom);
    add(recorder, changesOver(...sights, { ttlMs: 30_123 }));
    await recorder.close();
    const lines = (await readFile(file, 'utf8')).split('\n');
    expect(lines.filter((line) => line.includes('"kind":"renewed"'))).toHaveLength(2);
    const [hold] = recordedLock(await read()).holds;
    expect(hold?.lowest).toMatchObject({ ttlMs: 9_000, fullMs: 30_123, late: true });
  });

  test('records a fence decrease as an anomaly, and a gap separately', async () => {
    const recorder = await record();
    add(recorder, changesOver({ fence: 9n }, { owners: ['B'], fence: 3n }));
    const gap = inspect(5000, [], { gap: { sinceMs: 2000, reason: 'it was down' } });
    add(recorder, comparePolls(nothingSeen, gap).changes);
    await recorder.close();
    const recording = await read();
    expect(recordedLock(recording).anomalies).toMatchObject([
      { kind: 'fence-fell', oldFence: 9n, oldOwner: 'A', fence: 3n, owner: 'B' },
    ]);
    expect(recording.recorders[0]?.gaps).toMatchObject([{ lostMs: 3000, reason: 'it was down' }]);
  });

  test('never appends to a file of another kind', async () => {
    await writeFile(file, '{"kind":"header"}\n');
    await expect(record()).rejects.toMatchObject({ code: 'not-a-recording' });
    expect(await readFile(file, 'utf8')).toBe('{"kind":"header"}\n');
  });

  test.each(['1', '2'])('never rotates over a FILE.%s of another kind', async (suffix) => {
    await writeFile(`${file}.${suffix}`, 'my notes\n');
    await expect(record()).rejects.toMatchObject({ code: 'not-a-recording' });
    expect(await readFile(`${file}.${suffix}`, 'utf8')).toBe('my notes\n');
  });

  test('creates the file with mode 0600 because it contains owner tokens', async () => {
    await record();
    expect((await stat(file)).mode & 0o777).toBe(0o600);
  });

  test('reports a write failure and writes the pending lines after recovery', async () => {
    const problems: (string | undefined)[] = [];
    const recorder = await record({ onProblem: (problem) => problems.push(problem) });
    await rm(folder, { recursive: true });
    add(recorder, changesOver({ fence: 1n }));
    await expect.poll(() => problems.length, { timeout: 5000 }).toBe(1);
    await mkdir(folder);
    await recorder.close();
    expect(problems).toEqual([expect.stringMatching(/no such file/), undefined]);
    expect(recordedLock(await read()).holds).toHaveLength(1);
  });
});

describe('a damaged recording', () => {
  test('skips a truncated last line and appends on a new line', async () => {
    const first = await record();
    add(first, changesOver({ fence: 1n }));
    await first.close();
    await appendFile(file, '{"kind":"taken","recorder":"ho');
    expect(await read()).toMatchObject({ cutOff: true, damaged: 0 });

    const second = await record();
    add(second, changesOver({ owners: ['B'], fence: 2n }));
    await second.close();
    const recording = await read();
    expect(recording).toMatchObject({ cutOff: false, damaged: 1 });
    expect(recordedLock(recording).holds.map(({ owner }) => owner)).toEqual(['A', 'B']);
  });

  test('rejects a missing file, another format and a newer version', async () => {
    await expect(read()).rejects.toMatchObject({ code: 'unreadable-recording' });
    await writeFile(file, '{"kind":"header","format":"fencepost-capture"}\n');
    await expect(read()).rejects.toMatchObject({ code: 'not-a-recording' });
    const header = { kind: 'recorder', format: 'fencepost-recording', schemaVersion: 2 };
    await writeFile(file, `${JSON.stringify(header)}\n`);
    await expect(read()).rejects.toMatchObject({ code: 'newer-recording' });
  });

  test('escapes terminal control sequences', async () => {
    const recorder = await record();
    await recorder.close();
    const text = await readFile(file, 'utf8');
    await writeFile(file, text.replace(/"tool":"[^"]*"/, '"tool":"\\u001b[2J"'));
    expect((await read()).recorders[0]?.header.tool).toBe('\\x1b[2J');
  });
});

describe('bounded size', () => {
  test('both files together stay within the limit and keep the last state of each lock', async () => {
    const limitBytes = 64 * 1024;
    const recorder = await record({ limitBytes });
    const quiet = lockOf({ name: 'quiet', owners: ['Q'], fence: 5n });
    recorder.add(comparePolls(nothingSeen, inspect(0, [quiet])).changes, new Date().toISOString());
    for (let round = 0; round < 12; round += 1) {
      const owners = Array.from({ length: 60 }, (_, at) => `owner-${round}-${at}`);
      add(recorder, changesOver(...owners.map((owner) => ({ owners: [owner], name: 'busy' }))));
      await recorder.close(); // writes what is pending
      const sizes = await Promise.all([file, `${file}.1`].map(sizeOf));
      expect(sizes.reduce((sum, size) => sum + size, 0)).toBeLessThanOrEqual(limitBytes);
    }
    expect(await sizeOf(`${file}.1`)).toBeGreaterThan(0);
    const [hold] = recordedLock(await readRecording(file, ({ lock }) => lock === 'quiet')).holds;
    expect(hold).toMatchObject({ owner: 'Q', fence: 5n, seenAt: '2026-01-01T00:00:00.000Z' });
  });
});

test('neither a busy lock nor many names evict the last holders of a quiet lock', async () => {
  const limitBytes = 128 * 1024;
  const nightly = stringToText('lock:nightly');
  const first = await record({ limitBytes });
  first.setCluster({ target, lineage: ['one'] }, new Date().toISOString());
  const runs = Array.from({ length: 12 }, (_, at) => ({ name: nightly, owners: [`run-${at}`] }));
  add(first, changesOver('gone', ...runs.flatMap((run) => [run, 'gone' as const])));
  await first.close();
  const second = await record({ limitBytes });
  for (let round = 1; round <= 12; round += 1) {
    const sights = Array.from({ length: 30 }, (_, at) => [
      { name: 'lock:busy', owners: [`owner-${round}-${at}`] },
      { name: `lock:${round}${at}` },
      { name: `lock:user:${'x'.repeat(round)}${'y'.repeat(at)}` },
    ]);
    add(second, changesFrom(nothingSeen, round * 100_000, ...sights.flat()));
    await second.flush();
  }
  expect(await readFile(`${file}.1`, 'utf8')).not.toContain(nightly);
  const { size, mode } = await stat(`${file}.2`);
  expect([size <= limitBytes / 8, mode & 0o777]).toEqual([true, 0o600]);

  const all = await readRecording(file, everything, nightly);
  const recording = ofCluster(all, { target: 'redis://other:6379', lineage: ['one'] });
  expect(all.damaged).toBe(0);
  expect(recordedLock(recording).holds).toMatchObject(
    runs.slice(2).map(({ owners }) => ({ owner: owners[0], end: { by: 'freed' } })),
  );
  // The dropped time must not count as fully recorded.
  expect(coverageOf(recording, nightly).whole).toBeUndefined();
  expect(polledPeriods(all, nightly)[0]).toMatchObject({
    from: '2026-01-01T00:00:05.000Z',
    to: coverageOf(all, nightly).whole?.from,
  });
});

describe('several recorders of one file', () => {
  test('write complete lines concurrently, and a grant seen by both counts once', async () => {
    const [one, two] = [await record(), await record()];
    const changes = changesOver({ fence: 7n }, { owners: ['B'], fence: 8n });
    for (const change of changes) {
      one.add([change], change.at);
      two.add([change], change.at);
    }
    await Promise.all([one.close(), two.close()]);
    const recording = await read();
    expect(recording).toMatchObject({ damaged: 0, cutOff: false });
    expect(recording.recorders).toHaveLength(2);
    const { holds } = recordedLock(recording);
    expect(holds.map(({ owner, fence }) => [owner, fence])).toEqual([
      ['A', 7n],
      ['B', 8n],
    ]);
  });

  test('continue in the new file after another recorder rotates it', async () => {
    const limitBytes = 32 * 1024;
    const [one, two] = [await record({ limitBytes }), await record({ limitBytes })];
    add(one, changesOver({ owners: ['early'], fence: 1n, name: 'mine' }));
    await one.close();
    const owners = Array.from({ length: 100 }, (_, at) => `owner-${at}`);
    add(two, changesOver(...owners.map((owner) => ({ owners: [owner], name: 'busy' }))));
    await two.close();
    await rm(`${file}.1`, { force: true });
    add(one, changesOver({ owners: ['late'], fence: 2n, name: 'mine' }));
    await one.close();
    const { holds } = recordedLock(await readRecording(file, ({ lock }) => lock === 'mine'));
    expect(holds.map(({ owner }) => owner)).toContain('late');
  });
});

describe('recording coverage', () => {
  test('reports a gap between a killed recorder and the next one', async () => {
    const at = (second: number): string =>
      new Date(Date.UTC(2026, 0, 1, 0, 0, second)).toISOString();
    const lines = [
      line('one', 0, at(0)),
      { kind: 'alive', recorder: 'one', seq: 1, at: at(10) },
      line('two', 0, at(50)),
      { kind: 'stopped', recorder: 'two', seq: 1, at: at(60) },
    ];
    await writeFile(file, lines.map((one) => `${JSON.stringify(one)}\n`).join(''));
    expect(coverageOf(await read(), stringToText('lock:a'))).toEqual({
      whole: { from: at(0), to: at(60) },
      gaps: [{ from: at(10), to: at(50), reason: 'the recorder exited unexpectedly' }],
    });
  });

  test('excludes a recorder whose pattern does not match the lock', async () => {
    await writeFile(
      file,
      `${JSON.stringify({ ...line('one', 0, '2026-01-01T00:00:00Z'), pattern: 'orders:*' })}\n`,
    );
    const recording = await read();
    expect(coverageOf(recording, stringToText('lock:a')).whole).toBeUndefined();
    expect(coverageOf(recording, stringToText('orders:1')).whole).toBeDefined();
  });

  function line(recorder: string, seq: number, at: string): object {
    const format = { format: 'fencepost-recording', schemaVersion: 1 };
    return { kind: 'recorder', ...format, recorder, seq, at, tool: 'test', targets: [target] };
  }
});

test('a fence reset between recorders is flagged at the next poll', async () => {
  const first = await record();
  add(first, changesOver({ fence: 41n }));
  await first.close();
  const wallMs = Date.UTC(2026, 0, 1) + 60_000;
  const known = await knownFences(file, target, { monotonicMs: 60_000, wallMs });
  const memory: Memory = { ...nothingSeen, gone: known };
  const changes = changesFrom(memory, 60_000, { owners: ['B'], fence: 12n });
  expect(changes).toContainEqual(
    expect.objectContaining({ kind: 'fence-fell', oldFence: 41n, oldOwner: 'A', fence: 12n }),
  );
  const repeated = changesFrom(memory, 60_000, { owners: ['B'], fence: 41n });
  expect(repeated.map(({ kind }) => kind)).toContain('fence-repeated');
  const jumped = changesFrom(memory, 60_000, { owners: ['B'], fence: 10_000_000n });
  expect(jumped.map(({ kind }) => kind)).toContain('fence-jumped');
  const next = changesFrom(memory, 60_000, { owners: ['B'], fence: 45n });
  expect(next.map(({ kind }) => kind)).toEqual(['seen']);
});

async function sizeOf(path: string): Promise<number> {
  return (await stat(path).catch(() => ({ size: 0 }))).size;
}

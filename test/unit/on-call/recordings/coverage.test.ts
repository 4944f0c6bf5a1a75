import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { stringToText } from '../../../../src/base/domain/text.ts';
import { coverageOf } from '../../../../src/on-call/recordings/coverage.ts';
import { readRecording } from '../../../../src/on-call/recordings/read-recording.ts';
import { recordingFormat } from '../../../../src/on-call/recordings/recording-format.ts';

const at = (second: number) => new Date(second * 1000).toISOString();
const alive = (seq: number, second: number) => ({ kind: 'alive', seq, at: at(second) });
const dropped = { kind: 'dropped', seq: 30, at: at(90), lines: 7, reason: 'disk full' };

async function gapsOf(...lines: readonly object[]) {
  const folder = await mkdtemp(join(tmpdir(), 'fencepost-coverage-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const file = join(folder, 'locks.jsonl');
  const header = {
    kind: 'recorder',
    format: recordingFormat,
    schemaVersion: 1,
    seq: 19,
    at: at(10),
    tool: 'test',
    targets: [],
  };
  await writeFile(
    file,
    [header, ...lines].map((line) => `${JSON.stringify({ ...line, recorder: 'r' })}\n`),
  );
  return coverageOf(await readRecording(file, () => true), stringToText('lock:a')).gaps;
}

test('dropped lines leave a gap between the surrounding lines', async () => {
  expect(await gapsOf(alive(20, 20), alive(28, 60), alive(29, 70), dropped)).toEqual([
    { from: at(20), to: at(60), reason: '7 lines could not be written: disk full' },
  ]);
});

test('lines removed by rotation leave no gap', async () => {
  const gaps = await gapsOf(alive(2, 1), alive(9, 5), alive(20, 20), dropped);
  expect(gaps).toMatchObject([{ from: at(20), to: at(90) }]);
});

test('dropped lines do not shorten an outage that contains them', async () => {
  const outage = { kind: 'gap', seq: 29, at: at(70), target: 't', lostMs: 55_000, reason: 'down' };
  expect(await gapsOf(alive(20, 20), alive(28, 60), outage, dropped)).toEqual([
    { from: at(15), to: at(70), reason: 'down' },
  ]);
});

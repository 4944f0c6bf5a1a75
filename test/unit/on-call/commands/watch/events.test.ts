import { appendFile, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { followEvents } from '../../../../../src/on-call/commands/watch/events.ts';
import { until } from '../../../../helpers/until.ts';

async function follow(content: Buffer | string | undefined) {
  const folder = await mkdtemp(join(tmpdir(), 'fencepost-events-'));
  const end = new AbortController();
  onTestFinished(async () => {
    end.abort();
    await rm(folder, { recursive: true });
  });
  const file = join(folder, 'events.jsonl');
  if (content !== undefined) await writeFile(file, content);
  const lines: string[] = [];
  const done = followEvents(file, (line) => void lines.push(line), end.signal);
  const read = (count: number) => until('the lines are read', () => lines.length >= count && lines);
  return { file, done, read };
}

test('decodes a character that is split between polls', async () => {
  const bytes = Buffer.from('a\n€\n');
  const { file, read } = await follow(bytes.subarray(0, 3));
  await read(1);
  await appendFile(file, bytes.subarray(3));
  expect(await read(2)).toEqual(['a', '€']);
});

test('continues after the file was missing for a poll', async () => {
  const { file, done, read } = await follow('old\n');
  await read(1);
  await rm(file);
  // A poll of a missing file has no effect to wait for.
  await Promise.race([done, sleep(700)]);
  await writeFile(file, 'n\n');
  expect(await read(2)).toEqual(['old', 'n']);
});

test('fails if the file is missing at the start', async () => {
  const { done } = await follow(undefined);
  await expect(done).rejects.toMatchObject({ code: 'unreadable-events' });
});

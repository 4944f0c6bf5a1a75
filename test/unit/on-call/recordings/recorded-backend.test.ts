import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { TargetError } from '../../../../src/base/domain/errors.ts';
import { neverAborted } from '../../../../src/base/domain/waiting.ts';
import { withRecording } from '../../../../src/on-call/recordings/recorded-backend.ts';
import { firstChars } from '../../../../src/on-call/recordings/recording-file.ts';
import { openSummaryWriter } from '../../../../src/on-call/recordings/summary/summary-writer.ts';
import { everyLock, type Backend } from '../../../../src/locks/backend.ts';
import { inspect, lockOf } from '../../../helpers/looks.ts';
import { partial } from '../../../helpers/partial.ts';

const lock = lockOf({ fence: 7n });
const timeout = new TargetError('no reply', { code: 'timeout' });

/** A recorded lock on a server whose first identifications time out. */
async function slowServer(failures: number, read = () => Promise.resolve({ ...lock })) {
  const folder = await mkdtemp(join(tmpdir(), 'fencepost-recorded-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const file = join(folder, 'locks.jsonl');
  await writeFile(file, `${firstChars}}\n`);
  const look = inspect(0, [lock]);
  const { target } = look;
  const options = { target, pattern: undefined, everyMs: 1000, onProblem: vi.fn() };
  const writer = await openSummaryWriter(file, options);
  writer.summarizer.take({ look, changes: [], cluster: { target, lineage: ['one'] } });
  await writer.close();
  const lineage = vi.fn(() =>
    failures-- > 0 ? Promise.reject(timeout) : Promise.resolve(['one']),
  );
  const locks = async function* () {
    yield await read();
  };
  const server = { display: target, lineage, inspect: read, list: () => ({ locks: locks() }) };
  const warn = vi.fn();
  const backend = withRecording(partial<Backend>(server), { file, warn }, join(folder, 'log'));
  return { backend, lineage, warn };
}

test('a listing and an inspection use the recording after two timeouts', async () => {
  const recorded = { recorded: { grant: { heldForMs: { kind: 'partial' } } } };
  const { locks } = (await slowServer(2)).backend.list(everyLock, neverAborted());
  expect((await locks[Symbol.asyncIterator]().next()).value).toMatchObject(recorded);
  const { backend } = await slowServer(2);
  expect(await backend.inspect(lock.ref, neverAborted())).toMatchObject(recorded);
});

test('after three timeouts, a read warns, and the next one tries again', async () => {
  const { backend, warn } = await slowServer(3);
  expect((await backend.inspect(lock.ref, neverAborted()))?.recorded).toBeUndefined();
  expect(warn.mock.calls).toEqual([[expect.stringContaining('no reply'), false]]);
  expect((await backend.inspect(lock.ref, neverAborted()))?.recorded?.grant).toBeDefined();
});

test('a server that does not answer the read is not asked again', async () => {
  const { backend, lineage } = await slowServer(Infinity, () => Promise.reject(timeout));
  await expect(backend.inspect(lock.ref, neverAborted())).rejects.toBe(timeout);
  expect(lineage).toHaveBeenCalledOnce();
});

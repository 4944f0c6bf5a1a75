/** Reads server logs in this process, and damages them. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { expect, onTestFinished } from 'vitest';
import { UsageError } from '../../src/base/domain/errors.ts';
import { valueOf } from '../../src/base/domain/known.ts';
import { parseText } from '../../src/base/domain/text.ts';
import type { FenceRecord } from '../../src/locks/model/fence.ts';
import type { LogCoverage, ServerLogFormat } from '../../src/locks/server-log/server-log.ts';

export interface ReadLog extends LogCoverage {
  readonly records: readonly FenceRecord[];
  /** Each is `OWNER TOKEN END`. */
  readonly rows: readonly string[];
}

/** A folder with these files, which is removed after the test. */
export function folderWith(files: Readonly<Record<string, string | Buffer>>): string {
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-server-log-'));
  onTestFinished(() => {
    rmSync(folder, { recursive: true });
  });
  for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content);
  return folder;
}

export function readLog(format: ServerLogFormat, path: string, name: string): ReadLog {
  const log = format.open(path, { name: parseText(name) }, {});
  if (log === undefined) throw new UsageError('no log', { code: 'not-a-server-log' });
  const records = [...log.batches].flat();
  const rows = records.map(
    ({ owner, fence, ended }) =>
      `${valueOf(owner) ?? '?'} ${fence.kind === 'token' ? fence.token : fence.kind} ${ended.how}`,
  );
  return { ...log.coverage(), records, rows };
}

/**
 * Cuts the file, overwrites bytes, or removes some, and passes each reading to `check`. The only
 * permitted error is one with a message for the user.
 */
export function forDamagedCopies(
  file: string,
  read: () => ReadLog,
  check: (log: ReadLog, how: string) => void,
): void {
  const whole = readFileSync(file);
  const damage = fc.record({
    how: fc.constantFrom('cut', 'overwrite', 'zeros', 'remove'),
    at: fc.noBias(fc.nat(whole.length - 1)),
    bytes: fc.uint8Array({ minLength: 1, maxLength: 40 }),
  });
  const property = fc.property(damage, ({ how, at, bytes }) => {
    const added = { overwrite: bytes, zeros: Buffer.alloc(bytes.length) }[how as string];
    const rest = how === 'cut' ? [] : [added ?? Buffer.of(), whole.subarray(at + bytes.length)];
    writeFileSync(file, Buffer.concat([whole.subarray(0, at), ...rest]));
    let log: ReadLog;
    try {
      log = read();
    } catch (error) {
      expect(error).toBeInstanceOf(UsageError);
      return;
    }
    for (const problem of log.problems) expect(problem).not.toMatch(/undefined|NaN/);
    check(log, how);
  });
  fc.assert(property, { numRuns: Number(process.env.FENCEPOST_DAMAGED_LOGS ?? 150) });
  writeFileSync(file, whole);
}

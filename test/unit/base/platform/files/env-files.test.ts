import { truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readEnvFiles } from '../../../../../src/base/platform/files/env-files.ts';
import { scratchFolder } from '../../../../helpers/app-harness.ts';

it('reads an env file above 1 MiB, and refuses one that is too large to read', () => {
  const folder = scratchFolder();
  writeFileSync(join(folder, '.env'), `${`# ${'x'.repeat(1000)}\n`.repeat(1100)}TOKEN=secret\n`);
  expect(readEnvFiles(folder, [], {})[0]?.variables).toEqual({ TOKEN: 'secret' });
  truncateSync(join(folder, '.env'), 17 * 2 ** 20);
  expect(() => readEnvFiles(folder, [], {})).toThrow('larger than 16 MiB');
});

/** A program with steps that write, and the two outcomes of the write check. */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { stringify } from 'yaml';
import { scratchFolder } from './app-harness.ts';
import { fencepost } from './fencepost.ts';

/** The program fails, so a test that passes the check ends with exit code 3 after its steps. */
export function testWith(
  spec: object,
  setup: readonly object[],
  files: Record<string, string> = {},
) {
  const folder = scratchFolder();
  const app = { command: 'exit 1' };
  const all = {
    ...files,
    'app.yaml': stringify({ version: 1, name: 'job', app, setup, ...spec }),
  };
  for (const [name, text] of Object.entries(all)) writeFileSync(join(folder, name), text);
  const out = join(folder, 'runs');
  return async (...args: readonly string[]) => {
    const ran = await fencepost(['test', join(folder, 'app.yaml'), '--out', out, ...args]);
    return { ...ran, hasStarted: existsSync(out) };
  };
}

export const started = { code: 3, hasStarted: true };
export const refused = (text: string) => ({
  code: 5,
  hasStarted: false,
  stderr: expect.stringContaining(text) as string,
});
export const numbers = (count: number) => Array.from({ length: count }, (_, index) => index);

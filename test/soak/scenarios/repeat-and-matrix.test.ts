import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { z } from 'zod';
import { fencepost } from '../../helpers/fencepost.ts';
import { removeAfterCleanup } from '../../helpers/state-folder.ts';

const classic = 'paused-holder-resumes';
const folder = mkdtempSync(join(tmpdir(), 'fencepost-run-'));
afterAll(() => removeAfterCleanup(folder));

const run = (...args: string[]) =>
  fencepost(['run', ...args], { XDG_STATE_HOME: join(folder, 'state') });
const verdict = z.object({ invariant: z.string(), verdict: z.string() });

describe('paused-holder-resumes', () => {
  test('gives the same verdicts every time it is repeated', async () => {
    const ran = await run(classic, '--lab', '--repeat', '2', '-o', 'json', '--out', folder);
    expect(ran.code, ran.stdout).toBe(0);
    const report = z
      .object({ cells: z.array(z.object({ main: z.object({ invariants: z.array(verdict) }) })) })
      .parse(JSON.parse(ran.stdout));
    const verdicts = report.cells.map(({ main }) => main.invariants);
    expect(verdicts).toHaveLength(2);
    for (const one of verdicts) expect(one).toEqual(verdicts[0]);
  });

  test('passes on etcd and ZooKeeper, each with a control that fails as expected', async () => {
    const columns = ['etcd', 'zookeeper'];
    const matrix = ['--matrix', columns.join(), '-o', 'json', '--out', folder];
    const ran = await run(classic, '--lab', ...matrix);
    expect(ran.code, ran.stdout).toBe(0);
    const control = z.object({ result: z.string() });
    const cell = z.object({
      column: z.string(),
      main: z.object({
        folder: z.string(),
        invariants: z.array(verdict.extend({ reportOnly: z.boolean() })),
      }),
      controls: z.array(control),
    });
    const { cells } = z.object({ cells: z.array(cell) }).parse(JSON.parse(ran.stdout));
    expect(cells.map(({ column }) => column)).toEqual(columns);
    for (const { main, controls } of cells) {
      const named = main.invariants.filter(({ reportOnly }) => !reportOnly);
      expect(new Set(named.map((one) => one.verdict))).toEqual(new Set(['held']));
      expect(controls.map(({ result }) => result)).toContain('went-red');
    }
    for (const { main } of cells) expect(main.folder).not.toContain('/');
  }, 360_000);
});

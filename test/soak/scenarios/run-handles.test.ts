/** `run` options for CI: directories, --filter, --deadline, --fail-fast and --summary. */
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { z } from 'zod';
import { fencepost, type Ran } from '../../helpers/fencepost.ts';

const classic = fileURLToPath(
  new URL('../../../scenarios/paused-holder-resumes.yaml', import.meta.url),
);
const outcomes = z.object({
  outcome: z.string(),
  cells: z.array(
    z.object({ outcome: z.string(), problems: z.array(z.string()), seed: z.string().optional() }),
  ),
});
let folder: string;
let scenarios: string;
let env: Record<string, string>;

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'fencepost-handles-'));
  scenarios = join(folder, 'scenarios');
  mkdirSync(scenarios);
  cpSync(classic, join(scenarios, 'classic.yaml'));
  env = { XDG_STATE_HOME: join(folder, 'state') };
});
afterAll(() => {
  rmSync(folder, { recursive: true });
});

function run(...args: readonly string[]): Promise<Ran> {
  return fencepost(['run', ...args, '--lab', '--out', join(folder, 'runs')], env);
}

function nothingIsLeft(): void {
  const journals = join(folder, 'state', 'fencepost', 'journals');
  expect(existsSync(journals) ? readdirSync(journals) : []).toEqual([]);
}

describe('fencepost run in a CI job', () => {
  test('runs every scenario of a folder, and writes a summary in Markdown', async () => {
    const summary = join(folder, 'summary.md');
    const ran = await run(scenarios, '--summary', summary);
    expect(ran.code, ran.stdout).toBe(0);
    expect(readFileSync(summary, 'utf8')).toMatch(
      /^# PASSED[^]*## paused-holder-resumes on redis: passed/,
    );
  });

  test('prints the verdict but exits 3 if reports cannot be written', async () => {
    const full = ['--junit', '/dev/full', '--summary', '/dev/full'];
    const ran = await run(scenarios, ...full);
    expect(ran.stdout).toContain('PASSED');
    expect(
      ran.stderr.match(/^fencepost: \/dev\/full could not be written: no space left/gm),
    ).toHaveLength(2);
    expect(ran.code).toBe(3);
  });

  test("an unusable worker does not affect another scenario's verdict", async () => {
    const mute = join(folder, 'mute.yaml');
    const text = readFileSync(classic, 'utf8').replace(/^name: .*$/m, 'name: mute');
    writeFileSync(mute, `${text}\nworker: { command: [echo, hello] }\n`);
    const ran = await run(mute, classic, '-o', 'json');
    expect(ran.code, ran.stderr).toBe(3);
    expect(outcomes.parse(JSON.parse(ran.stdout)).cells).toMatchObject([
      { outcome: 'inconclusive', problems: [expect.stringContaining('not JSON: ⟦hello⟧')] },
      { outcome: 'passed' },
    ]);
  });

  test('--fail-fast starts no runs after a failure and saves the server logs', async () => {
    const failing = join(folder, 'failing.yaml');
    // An invariant that holds when it is expected to be violated also fails the run.
    const broken = '{ verdict: violated, because: somebody thinks so }';
    const wrong = `expect: { no-foreign-renewal: ${broken} }\n\ninvariants:`;
    writeFileSync(failing, readFileSync(classic, 'utf8').replace('\ninvariants:', `\n${wrong}`));
    const args = ['--repeat', '5', '--vary-seed', '--seed', '7', '--no-controls', '--fail-fast'];
    const ran = await run(failing, ...args, '-o', 'json');
    expect(ran.code, ran.stderr).toBe(1);
    const { cells } = outcomes.parse(JSON.parse(ran.stdout));
    expect(cells).toHaveLength(5);
    expect(cells.map(({ outcome }) => outcome)).toContain('failed');
    expect(cells.map(({ seed }) => seed)).toEqual(['7', '7/2', '7/3', '7/4', '7/5']);
    expect(cells.at(-1)).toMatchObject({
      outcome: 'inconclusive',
      problems: ['not started, because an earlier scenario failed'],
    });
    const failed = cells.findIndex(({ outcome }) => outcome === 'failed') + 1;
    const latest = join(folder, 'runs', 'latest');
    const logs = join(latest, `paused-holder-resumes-redis-${failed}`, 'logs');
    expect(readdirSync(logs)).toHaveLength(1);
    expect(readFileSync(join(logs, readdirSync(logs)[0] ?? ''), 'utf8')).toContain('Redis');
  });

  test('undoes everything at its deadline, and is inconclusive', async () => {
    const ran = await run(scenarios, '--deadline', '3s', '-o', 'json');
    expect(ran.code).toBe(3);
    const { outcome, cells } = outcomes.parse(JSON.parse(ran.stdout));
    expect(outcome).toBe('inconclusive');
    expect(cells).toMatchObject([{ problems: ["not finished: the run's deadline of 3s passed"] }]);
    nothingIsLeft();
  });

  test('rejects a filter without matches and a directory without scenarios', async () => {
    const out = join(folder, 'rejected');
    const rejected = (...args: string[]) => fencepost(['run', ...args, '--lab', '--out', out], env);
    const none = await rejected(scenarios, '--filter', 'split-*');
    expect([none.code, none.stdout]).toEqual([2, '']);
    expect(none.stderr).toContain('no scenario\'s name matches --filter "split-*"');
    expect(none.stderr).toContain('available scenarios: paused-holder-resumes');
    const empty = join(folder, 'empty');
    mkdirSync(empty);
    const nothing = await rejected(empty);
    expect([nothing.code, nothing.stdout]).toEqual([2, '']);
    expect(nothing.stderr).toContain(`there is no scenario in the folder "${empty}"`);
    expect(existsSync(out)).toBe(false);
  });
});

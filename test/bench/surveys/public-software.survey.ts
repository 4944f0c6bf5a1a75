/** Tests public queues, schedulers and leaders. `--write` also writes the page. */
import { execFile } from 'node:child_process';
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import pLimit from 'p-limit';
import { afterAll, describe, expect, it } from 'vitest';
import type { AppReport } from '../../../src/chaos/model/app-report.ts';
import { isFailure, needOf } from '../../../src/chaos/model/app-verdicts.ts';
import { displayEndpoint } from '../../../src/base/domain/target.ts';
import type { Lab } from '../../../src/chaos/lab/lab.ts';
import { parseTarget } from '../../../src/systems/registry.ts';
import { startFencepost } from '../../helpers/fencepost.ts';
import { startTestLab } from '../../helpers/lab.ts';
import { labSpec } from '../../helpers/servers.ts';
import {
  install,
  installRelease,
  pathOf,
  resultsFolder,
} from '../../programs/public-software/packages.ts';
import { withPublicSoftware } from '../../programs/public-software/page.ts';
import { reproductions, type Reproduction } from '../../programs/public-software/reproductions.ts';
import {
  measure,
  rows,
  scriptResultName,
  type Row,
} from '../../programs/public-software/results.ts';
import type { ScriptResult } from '../../programs/public-software/results.ts';

const maxRowMs = 8 * 60_000;
const limit = pLimit(3);
/** The timeout of a test includes the wait for its turn. */
const concurrently = { concurrent: true, timeout: 4 * maxRowMs };

/** The user `postgres` must reach it, which it may not in the repository. */
const scratch = mkdtempSync(join(tmpdir(), 'fencepost-public-'));
chmodSync(scratch, 0o755);
afterAll(() => {
  rmSync(scratch, { recursive: true, force: true });
});

async function runRow({ name, folder, file, args }: Row) {
  const installed = await install(folder);
  const out = join(resultsFolder, 'runs', name);
  rmSync(out, { recursive: true, force: true });
  const startedMs = performance.now();
  const { child, ended } = startFencepost(
    ['test', pathOf(folder, file), '--lab', '--fail-fast', '--out', out, ...args],
    { XDG_STATE_HOME: join(scratch, `${name}.state`), PATRONI_STATE: join(scratch, name) },
  );
  // --deadline would change which leases the test waits for.
  const timer = setTimeout(() => child.kill('SIGINT'), maxRowMs);
  const { code = -1, stdout, stderr } = await ended;
  clearTimeout(timer);
  const reportFile = join(out, 'latest/run.json');
  if (!existsSync(reportFile)) throw new Error(stdout + stderr);
  writeFileSync(join(out, 'output.txt'), stderr + stdout);
  const { findings, problems } = JSON.parse(readFileSync(reportFile, 'utf8')) as AppReport;
  return {
    ...installed,
    exitCode: code,
    tookMs: Math.round(performance.now() - startedMs),
    violations: findings.filter(isFailure).map((finding) => ({
      invariant: finding.invariant,
      need: needOf(finding),
      expiry: finding.expiry,
      cause: finding.cause?.code,
    })),
    problems: problems.map((problem) => problem.code),
  };
}

describe('row', concurrently, () => {
  it.for(rows.map((row) => [row.name, row] as const))('%s', async ([name, row], { expect }) => {
    const result = await limit(() => measure(name, () => runRow(row)));
    const output = readFileSync(join(resultsFolder, 'runs', name, 'output.txt'), 'utf8');
    const { exitCode, invariant, cause } = row;
    expect(result.exitCode, output).toBe(exitCode);
    expect(result.tookMs).toBeLessThanOrEqual(maxRowMs);
    if (exitCode === 0) return;
    const expected = { ...(invariant && { invariant }), ...(cause && { cause }) };
    expect(result.violations, output).toContainEqual(expect.objectContaining(expected));
  });
});

async function runScript(
  { folder, servers, args = [], releases }: Omit<Reproduction, 'name' | 'text'>,
  release?: string,
): Promise<ScriptResult> {
  const installed = await install(folder);
  const env =
    releases && release && (await installRelease(releases, release, join(scratch, 'releases')));
  const labs: Lab[] = [];
  try {
    for (const system of servers) labs.push(await startTestLab(labSpec({ system })));
    const addresses = labs.map(({ target }) =>
      target.startsWith('etcd') ? displayEndpoint(parseTarget(target).endpoints[0]) : target,
    );
    const { stdout } = await promisify(execFile)(
      process.execPath,
      [pathOf(folder, 'reproduce.mjs'), ...addresses, ...args],
      { env: { ...process.env, ...env }, timeout: maxRowMs },
    );
    const result = JSON.parse(stdout) as Pick<ScriptResult, 'reproduced' | 'evidence'>;
    const versions = { ...installed.versions, ...(release && { [installed.subject]: release }) };
    return { ...installed, versions, ...result };
  } finally {
    await Promise.all(labs.map((lab) => lab.stop()));
  }
}

describe('script', concurrently, () => {
  const cases = reproductions.flatMap((one) =>
    [undefined, ...(one.releases ? [one.releases.lastAffected, one.releases.fixed] : [])].map(
      (release) => [scriptResultName(one.name, release), one, release] as const,
    ),
  );

  it.for(cases)('%s', async ([name, one, release], { expect }) => {
    const result = await limit(() => measure(name, () => runScript(one, release)));
    const isFixed = release !== undefined && release === one.releases?.fixed;
    expect(result.reproduced, result.evidence).toBe(!isFixed);
  });

  // The CLI overrides `disableTransactions` in a knexfile, so both schedules use a transaction.
  it.for(['transaction', 'knexfile'])('knex migrates once: %s', async (schedule, { expect }) => {
    const script = { folder: 'knex-migrate', servers: ['postgres'], args: [schedule] } as const;
    expect(await limit(() => runScript(script))).toMatchObject({ reproduced: false });
  });
});

it.runIf(process.env.WRITE_PAGE === '1')('writes the page from the saved results', async () => {
  const file = new URL('../../../docs/results/lock-libraries.md', import.meta.url);
  const page = await withPublicSoftware(readFileSync(file, 'utf8'));
  for (const row of rows) expect(page).toContain(`${row.folder}/${row.file}`);
  writeFileSync(file, page);
});

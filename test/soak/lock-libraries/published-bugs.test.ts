/** Tells faulty lock libraries from their fixed versions. WRITE_FIXTURES=1 saves the records of the trials. */
import { execFile } from 'node:child_process';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { expectExit } from '../../helpers/app-harness.ts';
import { readRecords, saveRecords } from '../../helpers/known-verdicts.ts';
import { bugsFolder, publishedBugs } from '../../programs/libraries/published-bugs.ts';
import { fewPairs, isFullSoak } from '../size.ts';

const copy = fileURLToPath(new URL('../../../build/published-bugs', import.meta.url));
const savesRecords = process.env.WRITE_FIXTURES === '1';
const timeoutMs = 1_500_000;

const installed = new Set<string>();

async function install(folder: string) {
  if (installed.has(folder)) return;
  cpSync(new URL(folder, bugsFolder), join(copy, folder), { recursive: true });
  const env = { ...process.env, NODE_EXTRA_CA_CERTS: process.env.SAVED_EXTRA_CA_CERTS };
  await promisify(execFile)('sh', [join(copy, folder, 'setup')], { env });
  installed.add(folder);
}

/** `npm test` judges the saved records of all the trials, so one fault is enough here. */
function selectionOf(bugFault: string | undefined): readonly string[] {
  if (isFullSoak || savesRecords) return [];
  return [...fewPairs, ...(bugFault === undefined ? [] : ['--fault', bugFault, '--fail-fast'])];
}

it.each(publishedBugs.map((row) => [row.name, row] as const))(
  '%s',
  async (name, { folder, file, args, exitCode, invariant, cause, bugFault }) => {
    await install(folder);
    const { answers, findings, out, stdout } = await expectExit(
      exitCode,
      join(copy, folder, file),
      ...selectionOf(bugFault),
      ...args,
    );
    expect(answers?.client, stdout).toMatchObject(
      cause ? { verdict: 'violated', causes: [{ code: cause }] } : { verdict: 'held' },
    );
    if (invariant) expect(findings.map((one) => one.invariant)).toContain(invariant);
    if (savesRecords) saveRecords(name, readRecords(join(out, 'latest')));
  },
  timeoutMs,
);

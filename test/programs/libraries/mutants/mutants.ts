/** Selects the mutants that still work for one client alone, and tests them. */
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Redis } from 'ioredis';
import { stringify } from 'yaml';
import type { AppReport } from '../../../../src/chaos/model/app-report.ts';
import { start } from '../../../helpers/fencepost.ts';
import { parseTestSpec, startTestLab } from '../../../helpers/lab.ts';
import { shuffled, type Edit } from './edits.ts';
import { build, folderOf, install, type Subject } from './subjects.ts';

export interface Mutant {
  /** That of its edit, or `unchanged`. */
  readonly id: string;
  readonly command: readonly string[];
}

const seed = 'fencepost';
const maxPerLibrary = 11;

/** The fields of each row of `scores.tsv`. */
export const scores = readFileSync(new URL('scores.tsv', import.meta.url), 'utf8')
  .split('\n')
  .map((line) => line.split('\t'));

/** Begins with the unchanged library. The selection is kept under `build/`. */
export async function mutantsOf(subject: Subject): Promise<readonly Mutant[]> {
  const file = join(folderOf(subject), 'mutants.json');
  if (!existsSync(file)) writeFileSync(file, JSON.stringify(await select(subject)));
  return JSON.parse(readFileSync(file, 'utf8')) as Mutant[];
}

async function select(subject: Subject) {
  const edits = shuffled(await install(subject), seed);
  // Whether a mutant works alone can depend on the load, so a library keeps those that have a score.
  const scored = edits.filter(({ id }) =>
    scores.some(([, name, edit]) => name === subject.name && edit === id),
  );
  if (scored.length === 0) return workingAlone(subject, edits);
  const mutants: Mutant[] = [{ id: 'unchanged', command: await build(subject) }];
  for (const edit of scored) mutants.push({ id: edit.id, command: await build(subject, edit) });
  return mutants;
}

async function workingAlone(subject: Subject, edits: readonly Edit[]) {
  const lock = await startTestLab(parseTestSpec(subject.system, '1', []));
  const data = await startTestLab(parseTestSpec('redis', '1', []));
  const [LOCK_HOSTS, DATA_HOSTS] = [new URL(lock.target).host, new URL(data.target).host];
  const redis = new Redis(data.target);
  const depositsAlone = async ([program = '', ...args]: readonly string[], LOCK_NAME: string) => {
    await redis.del('balance');
    const env = { LOCK_HOSTS, DATA_HOSTS, LOCK_NAME };
    await promisify(execFile)(program, args, { env, timeout: 10_000 });
    return (await redis.get('balance')) === '10';
  };
  try {
    const mutants: Mutant[] = [{ id: 'unchanged', command: await build(subject) }];
    for (const [index, edit] of edits.entries()) {
      if (mutants.length > maxPerLibrary) break;
      const command = await build(subject, edit).catch(() => undefined);
      if (command && (await depositsAlone(command, `lock-${index}`).catch(() => false)))
        mutants.push({ id: edit.id, command });
    }
    return mutants;
  } finally {
    redis.disconnect();
    await Promise.all([lock.stop(), data.stop()]);
  }
}

/** What detection wrote in 0.6.0, with the job's timeout and the one risk that no lock client can remove. */
function applicationFile({ name, system, waitTimeout }: Subject, { command }: Mutant) {
  const env = { LOCK_HOSTS: '${lock.hosts}', DATA_HOSTS: '${data.hosts}', LOCK_NAME: 'lock' };
  return {
    version: 1,
    name,
    app: { command, env, timeout: '15s' },
    lock: { system, waitTimeout },
    dependencies: { data: { type: 'redis' } },
    invariants: [
      { serial: { name: 'same-as-serial', bodies: true, under: ['overlap', 'pause', 'cut'] } },
      { 'no-errors': { name: 'no-new-errors' } },
    ],
    tolerate: [{ invariant: 'same-as-serial', fault: 'pause', reason: 'The write has no token.' }],
  };
}

/** Runs the default faults. @param program a `bin/fencepost.js` */
export async function testMutant(subject: Subject, mutant: Mutant, program: string) {
  const folder = join(folderOf(subject), '_tests', mutant.id.replaceAll(':', '-'));
  mkdirSync(folder, { recursive: true });
  const file = join(folder, 'app.yaml');
  writeFileSync(file, stringify(applicationFile(subject, mutant)));
  const args = ['test', file, '--lab', '--fail-fast', '--out', join(folder, 'runs'), '-o', 'json'];
  const { stdout, stderr } = await start(process.execPath, [program, ...args], {}).ended;
  if (stdout === '') throw new Error(stderr);
  return JSON.parse(stdout) as AppReport;
}

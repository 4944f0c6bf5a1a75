/** Four services with a known bug and its fix, and their builds in build/services. */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { parseDocument } from 'yaml';
import { withFileLock } from '../../../src/base/platform/files/file-lock.ts';

export interface ExpectedResult {
  readonly project: string;
  readonly file: string;
  readonly options: readonly string[];
  readonly exitCode: number;
  /** The invariant that the test must report as violated. */
  readonly invariant: string | undefined;
  /** The code of the cause that it must give for that violation. */
  readonly cause: string | undefined;
}

/** The tests and the benchmarks run in the root of the repository. */
const sources = join(process.cwd(), 'test/programs/services');
export const backgroundSources = join(process.cwd(), 'test/programs/background');
const builds = join(process.cwd(), 'build/services');

export function expectedResults(): readonly ExpectedResult[] {
  return fs
    .readFileSync(join(sources, 'expected.tsv'), 'utf8')
    .split('\n')
    .filter((line) => line !== '' && !line.startsWith('#'))
    .map((line) => {
      const [project = '', file = '', options = '-', exitCode, invariant, cause] = line.split('\t');
      return {
        project,
        file,
        options: options === '-' ? [] : options.split(' '),
        exitCode: Number(exitCode),
        invariant: invariant === '-' ? undefined : invariant,
        cause: cause === '-' ? undefined : cause,
      };
    });
}

/** Returns the folder of a built copy. The project's `setup` runs only if one of its files has changed. */
export async function buildService(project: string, parent = sources): Promise<string> {
  const folder = join(builds, project);
  fs.mkdirSync(builds, { recursive: true });
  // Test files that run at once may need the same project.
  await withFileLock(`${folder}.lock`, () => build(project, join(parent, project), folder), {
    timeoutMs: 20 * 60_000,
  });
  return folder;
}

async function build(project: string, source: string, folder: string): Promise<void> {
  const stamp = join(folder, 'built');
  const digest = digestOf(source);
  if (fs.existsSync(stamp) && fs.readFileSync(stamp, 'utf8') === digest) return;
  // The build runs in its final folder, because a Python environment cannot be moved.
  fs.rmSync(folder, { recursive: true, force: true });
  fs.cpSync(source, folder, { recursive: true });
  const certificates = process.env['SAVED_EXTRA_CA_CERTS'] ?? process.env['NODE_EXTRA_CA_CERTS'];
  const env = { ...process.env, NODE_EXTRA_CA_CERTS: certificates };
  try {
    await promisify(execFile)('sh', ['setup'], { cwd: folder, env, maxBuffer: 2 ** 26 });
  } catch (cause) {
    // Maven and tsc write their errors to standard output.
    const { stdout = '' } = cause as { stdout?: string };
    throw new Error(`The setup of ${project} failed.\n${stdout}`, { cause });
  }
  fs.writeFileSync(stamp, digest);
}

/** Copies an application file with one key changed, and returns the path of the copy. */
export function withSetting(file: string, key: readonly string[], value: string | boolean): string {
  const document = parseDocument(fs.readFileSync(file, 'utf8'));
  document.setIn(key, value);
  // The copy is in the same folder, because its paths are relative.
  const copy = file.replace(/\.yaml$/, `.${key.join('.')}.yaml`);
  fs.writeFileSync(copy, document.toString());
  return copy;
}

function digestOf(folder: string): string {
  const hash = createHash('sha256');
  for (const name of fs.readdirSync(folder, { recursive: true, encoding: 'utf8' }).sort()) {
    const path = join(folder, name);
    if (fs.statSync(path).isFile()) hash.update(`\0${name}\0`).update(fs.readFileSync(path));
  }
  return hash.digest('hex');
}

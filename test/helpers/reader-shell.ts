/**
 * A shell for documented commands. It has the page's files, and `fencepost` and `redis-cli` on
 * PATH. The example servers do not exist.
 */
import { spawn } from 'node:child_process';
import { chmod, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { makeAuthority } from './certificates.ts';
import { blocksOf } from './documents.ts';
import { pages, type Page } from './pages.ts';
import { program } from './fencepost.ts';
import { findRedis } from '../../src/systems/redis/lab/program.ts';

export interface Reader {
  /** Runs a script and returns its combined stdout and stderr. */
  bash(script: string): Promise<string>;
  /** Stops this shell's labs and removes its folder. */
  leave(): Promise<void>;
}

/** Files that the pages assume exist, keyed by documented path. */
const possessions: Readonly<Record<string, () => string>> = {
  '/run/secrets/redis': () => 'secret\n',
  '/etc/ssl/redis-ca.pem': () => makeAuthority('the cache').cert,
  '/var/lib/redis/appendonlydir': () => '*3\r\n$3\r\nSET\r\n$11\r\nreport:lock\r\n$1\r\na\r\n',
  'locks.jsonl': () =>
    '{"kind":"recorder","format":"fencepost-recording","schemaVersion":1,"recorder":"a","seq":1,' +
    '"at":"2026-12-02T03:10:00.000Z","tool":"fencepost","targets":[],"everyMs":1000}\n',
};

export async function readerOf(page: Page): Promise<Reader> {
  const folder = await mkdtemp(join(tmpdir(), 'fencepost-reader-'));
  await addPrograms(join(folder, 'bin'));
  for (const [path, text] of filesFor(page)) {
    const file = join(folder, path.replace(/^~\//, ''));
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, text, { mode: 0o600 });
  }
  const bash = (script: string): Promise<string> => runBash(script, folder);
  return {
    bash,
    async leave() {
      await bash('fencepost lab down --all');
      await rm(folder, { recursive: true, force: true });
    },
  };
}

/** Replaces example addresses with a closed local port, and assumed file paths with local ones. */
export function withoutServers(command: string): string {
  return Object.keys(possessions).reduce(
    (text, path) => text.replaceAll(path, basename(path)),
    command.replace(/\b(?:10\.0\.0\.\d+|(?:[\w-]+\.)*example\.com)(?::\d+)?/g, '127.0.0.1:1'),
  );
}

/** Returns the path and text of each file that the page shows or references from another page. */
function filesFor(page: Page): readonly (readonly [string, string])[] {
  const detects = page.text.includes('$ fencepost test init --detect');
  const borrows = (file: string): boolean =>
    page.text.includes(` ${file}`) && !(detects && file === 'fencepost.app.yaml');
  // The page's own files are written last, and replace others of the same name.
  const shown = [...pages.filter((one) => one !== page), page].flatMap((one) =>
    blocksOf(one.text).flatMap(({ file, lines }) =>
      file !== undefined && (one === page || borrows(file))
        ? [[file, withoutServers(`${lines.join('\n')}\n`)] as const]
        : [],
    ),
  );
  return [
    ...shown,
    ...Object.entries(possessions).map(([path, text]) => [basename(path), text()] as const),
  ];
}

async function addPrograms(bin: string): Promise<void> {
  await mkdir(bin);
  const redis = findRedis(process.env);
  if (redis === undefined) throw new Error('no redis-server: run `fencepost lab install`');
  const programs = {
    fencepost: `exec "${process.execPath}" "${program}" "$@"`,
    // Use the client installed with the server, without changing the shell's environment.
    'redis-cli': `LD_LIBRARY_PATH="${redis.env.LD_LIBRARY_PATH ?? ''}" exec "${dirname(redis.file)}/redis-cli" "$@"`,
  };
  for (const [name, command] of Object.entries(programs)) {
    await writeFile(join(bin, name), `#!/bin/sh\n${command}\n`);
    await chmod(join(bin, name), 0o755);
  }
}

function runBash(script: string, folder: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const shell = spawn('bash', ['-c', `exec 2>&1\n${script}`], {
      cwd: folder,
      env: {
        ...process.env,
        PATH: [join(folder, 'bin'), process.env.PATH ?? ''].join(':'),
        XDG_CONFIG_HOME: join(folder, '.config'),
        XDG_STATE_HOME: join(folder, 'state'),
        NO_COLOR: '1',
      },
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    let text = '';
    shell.stdout.setEncoding('utf8').on('data', (chunk: string) => {
      text += chunk;
    });
    shell.on('error', reject);
    shell.on('close', () => {
      resolve(text);
    });
  });
}

/**
 * A shell as a reader of a page has it: a folder with the files that the page shows, `fencepost` and
 * `redis-cli` on PATH, and none of the servers that stand for the reader's own.
 */
import { spawn } from 'node:child_process';
import { chmod, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { makeAuthority } from './certificates.ts';
import { blocksOf, pages, type Page } from './documents.ts';
import { program } from './fencepost.ts';
import { findRedis } from '../../src/systems/redis/lab/program.ts';

export interface Reader {
  /** Runs a script to its end; both streams, as a terminal shows them. */
  bash(script: string): Promise<string>;
  /** Ends the labs of this reader, and removes the folder. */
  leave(): Promise<void>;
}

/** What a reader has before opening the page, by the path under which pages name it. */
const possessions: Readonly<Record<string, () => string>> = {
  '/run/secrets/redis': () => 'secret\n',
  '/etc/ssl/redis-ca.pem': () => makeAuthority('the cache').cert,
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

/** The command with addresses at which nobody listens, and with the reader's files in its folder. */
export function withoutServers(command: string): string {
  return Object.keys(possessions).reduce(
    (text, path) => text.replaceAll(path, basename(path)),
    command.replace(/\b(?:10\.0\.0\.\d+|(?:[\w-]+\.)*example\.com)(?::\d+)?/g, '127.0.0.1:1'),
  );
}

/** Path and text of the files that the page shows, or that it names and another page shows. */
function filesFor(page: Page): readonly (readonly [string, string])[] {
  const shown = pages.flatMap((one) =>
    blocksOf(one.text).flatMap(({ file, lines }) =>
      file !== undefined && (one === page || page.text.includes(` ${file}`))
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
    // The client beside the server; the shell itself stays as a user's is.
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

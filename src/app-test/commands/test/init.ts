/** `fencepost test init`: writes a commented application file. */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, parse, resolve } from 'node:path';
import { systemCode, systemReason, UsageError } from '../../../base/domain/errors.ts';
import { printable, shellQuote } from '../../../base/platform/terminal/escape.ts';
import type { Io } from '../../../cli/io.ts';
import { defaultAppFile, type InitOptions } from './options.ts';
import { isolationFlags, temporaryFlags } from '../../../cli/shared-options.ts';
import { packageFileFrom, schemaComment } from '../../../base/platform/package-files.ts';

export async function writeStarterFile(
  command: readonly string[],
  options: InitOptions,
  io: Io,
): Promise<void> {
  const { file, setup, trigger, body, header, har, harHost } = options;
  if ([setup, trigger, body, header, har, harHost].some((one) => one !== undefined)) {
    throw new UsageError('--setup, --trigger, --body, --header and --har require --detect', {
      code: 'bad-option',
      hint: 'Add --detect.',
    });
  }
  writeAppFile(starterText(command, dirname(resolve(file))), options);
  await io.out(
    printable(
      `Wrote ${file}. Edit env, dependencies and invariants, then run:\n  ${nextTestCommand(options)}\n` +
        'To have fencepost run the program and complete the file, add --detect --force.\n',
    ),
  );
}

export function nextTestCommand(options: InitOptions): string {
  const { file } = options;
  return `fencepost test${file === defaultAppFile ? '' : ` ${shellQuote(file)}`} ${[...temporaryFlags(options), ...isolationFlags(options)].join(' ')}`;
}

/** Fails before any work is done. @throws {UsageError} */
export function requireWritable(options: InitOptions): void {
  const existed = existsSync(options.file);
  write('', options.force === true ? 'a' : 'wx', options);
  if (!existed) rmSync(options.file);
}

export function writeAppFile(text: string, options: InitOptions): void {
  const header =
    schemaComment(options.file, 'scenarios/apps/app.schema.json') +
    `# Paths and commands are relative to this file. Reference: ${packageFileFrom(options.file, 'docs/reference/app-file.md')}\n`;
  write(header + text, options.force === true ? 'w' : 'wx', options);
}

function write(text: string, flag: string, { file }: InitOptions): void {
  try {
    writeFileSync(file, text, { flag });
  } catch (cause) {
    throw new UsageError(`cannot write "${file}": ${systemReason(cause)}`, {
      code: 'bad-out',
      hint: `Choose another path with --file${systemCode(cause, '') === 'EEXIST' ? ', or overwrite it with --force' : ''}.`,
      cause,
    });
  }
}

export function nameOf(path: string): string {
  const words = parse(path).name.match(/[a-z\d]+/gi);
  return words?.join('-').slice(0, 60) ?? 'app';
}

/** A single argument with spaces is a line for the shell. */
export function commandLineOf(words: readonly string[]): string | string[] {
  const [first = ''] = words;
  return words.length === 1 && first.includes(' ') ? first : [...words];
}

function starterText(command: readonly string[], folder: string): string {
  const name = nameOf(command.find((word) => /\.[a-z]+$/.test(word)) ?? folder);
  const words = command.map((word) => JSON.stringify(word)).join(', ');
  const isShellLine = typeof commandLineOf(command) === 'string';
  return `version: 1
name: "${name}"
app:
  command: ${isShellLine ? words : `[${words}]`}
  mode: job # A job runs and exits. A service runs until it is stopped.
  # Use the variable names that your program reads. Each instance gets its own proxies.
  env:
    REDIS_URL: \${lock.url} # Also \${lock.hosts}, \${lock.host} and \${lock.port}.
    # DATABASE_URL: \${db.url}
    # MAIL_URL: \${mail.url}
    # PORT: \${port}
  # For a program that reads a configuration file; pass it as \${files.config}:
  # files: { config: { template: config.yml } }
  # For a service that acts on request:
  # ready: { http: "http://127.0.0.1:\${port}/health" }
  # trigger: { http: "http://127.0.0.1:\${port}/close", method: POST }
lock: # Without this section, the faults that need no lock still run.
  system: redis # redis, etcd, zookeeper, postgres or mysql
  # name: lock:order:* # By default, fencepost finds the lock.
  # maxLease: 1m # A longer lease is a violation.
  # mustRenew: true # A lease that ends while its holder runs is a violation.
  # waitTimeout: 5s # The program must give up after this wait for a busy lock.

# Every other server that the program uses. Without a url, a temporary one is started.
dependencies:
  # db: { type: postgres }
  # mail: { type: http }

# Runs before every trial. Create the tables and one item of work.
setup:
  # - sql: { on: db, file: setup.sql }
  # - command: [./reset.sh]

# What must be true after two instances have run. Without any, the data must equal that of two runs in sequence.
invariants:
  # - sql: { name: no-negative-stock, on: db, query: "SELECT * FROM stock WHERE available < 0", rows: 0 }
  # - at-most-once: { name: one-mail, on: mail, request: POST /send, idempotencyHeader: Idempotency-Key }
  # - command: { name: books-balance, run: [./balance.sh], value: 100 }
`;
}

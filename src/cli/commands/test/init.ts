/** `fencepost test init`: writes a commented application file. */
import { writeFileSync } from 'node:fs';
import { dirname, parse, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { systemCode, systemReason, UsageError } from '../../../domain/errors.ts';
import { printable, shellQuote } from '../../../platform/terminal/escape.ts';
import type { Io } from '../../io.ts';
import { defaultAppFile, type InitOptions } from './options.ts';

const schemaFile = fileURLToPath(
  new URL('../../../../scenarios/apps/app.schema.json', import.meta.url),
);

export async function writeStarterFile(
  command: readonly string[],
  { file, force }: InitOptions,
  io: Io,
): Promise<void> {
  try {
    writeFileSync(file, starterText(command, dirname(resolve(file))), {
      flag: force === true ? 'w' : 'wx',
    });
  } catch (cause) {
    throw new UsageError(`cannot write "${file}": ${systemReason(cause)}`, {
      code: 'bad-out',
      hint: `Choose another path with --file${systemCode(cause, '') === 'EEXIST' ? ', or overwrite it with --force' : ''}.`,
      cause,
    });
  }
  const argument = file === defaultAppFile ? '' : ` ${shellQuote(file)}`;
  await io.out(
    printable(
      `Wrote ${file}. Edit env, dependencies and invariants, then run:\n  fencepost test${argument} --lab\n`,
    ),
  );
}

function starterText(command: readonly string[], folder: string): string {
  const script = command.find((word) => /\.[a-z]+$/.test(word)) ?? folder;
  const name =
    parse(script)
      .name.match(/[a-z\d]+/gi)
      ?.join('-')
      .slice(0, 60) ?? 'app';
  const words = command.map((word) => JSON.stringify(word)).join(', ');
  const isShellLine = command.length === 1 && words.includes(' ');
  return `# yaml-language-server: $schema=${relative(folder, schemaFile)}
# Paths and commands are relative to this file. Reference: docs/app-file.md in fencepost.
version: 1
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

# Every other server that the program uses. Without a url, a temporary one is started.
dependencies:
  # db: { type: postgres }
  # mail: { type: http }

# Runs before every trial. Create the tables and one item of work.
setup:
  # - sql: { on: db, file: setup.sql }
  # - command: [./reset.sh]

# What must be true after two instances have run. Without any, only the lock is checked.
invariants:
  # - sql: { name: no-negative-stock, on: db, query: "SELECT * FROM stock WHERE available < 0", rows: 0 }
  # - at-most-once: { name: one-mail, on: mail, request: POST /send, idempotencyHeader: Idempotency-Key }
  # - command: { name: books-balance, run: [./balance.sh], value: 100 }
`;
}

/** Runs the commands of an application file directly on a database, without proxies. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { listenOnLoopback } from '../../../src/chaos/proxy/listen.ts';
import type { Installation } from './catalog.ts';

type Command = string | readonly string[];
type Variables = Readonly<Record<string, string>>;

/** The keys that are supported. The database must be the dependency `db`. */
export interface PlainFile {
  readonly app: { readonly command: Command; readonly env: Variables };
  readonly prepare: readonly (string | { readonly command: Command })[];
}

async function freePort(): Promise<string> {
  const listener = await listenOnLoopback(createServer());
  await listener.close();
  return String(listener.endpoint.port);
}

export class PlainProcess {
  readonly #installation: Installation;
  readonly #file: PlainFile;
  readonly #variables = new Map<string, string>();

  private constructor(installation: Installation, file: PlainFile) {
    [this.#installation, this.#file] = [installation, file];
  }

  /** Nothing listens on the ports of other dependencies. */
  static async of(installation: Installation, file: PlainFile, databaseUrl: string) {
    const plain = new PlainProcess(installation, file);
    const { protocol, hostname, host, port, username, pathname } = new URL(databaseUrl);
    const driver = protocol.startsWith('postgres') ? 'postgresql' : 'mysql';
    const known: Variables = {
      ...{ 'db.url': databaseUrl, 'db.hosts': host, 'db.port': port, 'db.user': username },
      ...{ 'db.password': '', 'db.database': pathname.slice(1) },
      'db.jdbcUrl': `jdbc:${driver}://${host}${pathname}?user=${username}`,
    };
    for (const [, name = ''] of JSON.stringify(file).matchAll(/\$\{([\w.]+)\}/g)) {
      const value = /\bport\b/.test(name) ? await freePort() : name.endsWith('.host') && hostname;
      if (name in known || value !== false)
        plain.#variables.set(name, known[name] ?? String(value));
    }
    return plain;
  }

  get url(): string {
    return this.expand('http://127.0.0.1:${port}');
  }

  expand(text: string): string {
    return text.replace(/\$\{([\w.]+)\}/g, (_, name: string) => {
      const value = this.#variables.get(name);
      if (value === undefined) throw new Error(`\${${name}} has no value without fencepost`);
      return value;
    });
  }

  prepare(): Promise<void> {
    return this.#withFolder(async () => {
      for (const step of this.#file.prepare) {
        const command = typeof step === 'string' ? step : step.command;
        await promisify(execFile)(...this.#invocation(command));
      }
    });
  }

  /** Calls `work` once the service has answered `request`. */
  run<T>(request: () => Promise<unknown>, work: () => Promise<T>): Promise<T> {
    return this.#withFolder(async () => {
      const [program, args, options] = this.#invocation(this.#file.app.command);
      const child = spawn(program, args, { ...options, stdio: 'ignore', detached: true });
      const exited = once(child, 'exit');
      const isRefused = (error: unknown): Promise<boolean> => {
        if (!(error instanceof TypeError) || child.exitCode !== null) throw error;
        return sleep(25, true);
      };
      try {
        while (await request().then(() => false, isRefused));
        return await work();
      } finally {
        if (child.pid !== undefined && child.exitCode === null) process.kill(-child.pid, 'SIGKILL');
        await exited;
      }
    });
  }

  async #withFolder<T>(work: () => Promise<T>): Promise<T> {
    const folder = mkdtempSync(join(tmpdir(), 'fencepost-plain-'));
    this.#variables.set('dir', folder);
    try {
      return await work();
    } finally {
      rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
    }
  }

  #invocation(command: Command) {
    const words = typeof command === 'string' ? ['sh', '-c', command] : command;
    const [program = '', ...args] = words.map((word) => this.expand(word));
    const own = Object.entries(this.#file.app.env).map(
      ([name, text]) => [name, this.expand(text)] as const,
    );
    const env = { ...process.env, ...this.#installation.env, ...Object.fromEntries(own) };
    return [program, args, { cwd: this.#installation.folder, env, maxBuffer: 2 ** 26 }] as const;
  }
}

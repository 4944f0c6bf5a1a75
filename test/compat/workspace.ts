/** Runs the CLI in a temporary copy of the fixtures, with its own configuration and state. */
import { spawn } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import { canRunWarm, runWarm } from '../helpers/warm-programs.ts';

export const fixtures = fileURLToPath(new URL('fixtures', import.meta.url));
const program = fileURLToPath(new URL('../../bin/fencepost.js', import.meta.url));

interface Result {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

interface Server {
  readonly pid: number;
  readonly port: number;
}

interface Lab {
  readonly id: string;
  readonly target: string;
  readonly folder: string;
  readonly servers: readonly [Server, ...Server[]];
}

export class Workspace {
  readonly folder = mkdtempSync(join(tmpdir(), 'fencepost-compat-'));
  readonly #labs: Lab[] = [];

  constructor(kinds = ['authored', 'generated']) {
    for (const kind of kinds) cpSync(join(fixtures, kind), this.folder, { recursive: true });
    if (!kinds.includes('authored')) return;
    const day = (ahead: number): string =>
      new Date(Date.now() + ahead * 86_400_000).toISOString().slice(0, 10);
    for (const file of ['waivers.yaml', 'checklist.yaml'])
      this.fill(file, file, { today: day(0), expires: day(30) });
  }

  /** Copies a fixture, replacing each `{{name}}`. */
  fill(from: string, to: string, values: Readonly<Record<string, string | number>>): void {
    const text = this.read(from);
    mkdirSync(dirname(join(this.folder, to)), { recursive: true });
    writeFileSync(
      join(this.folder, to),
      text.replace(/\{\{(\w+)\}\}/g, (_, name: string) => String(values[name])),
    );
  }

  get #env(): NodeJS.ProcessEnv {
    const inherited = Object.entries(process.env).filter(
      ([name]) => !name.startsWith('FENCEPOST_'),
    );
    return {
      ...Object.fromEntries(inherited),
      XDG_STATE_HOME: join(this.folder, 'state'),
      XDG_CONFIG_HOME: join(this.folder, 'config'),
    };
  }

  read(file: string): string {
    return readFileSync(join(this.folder, file), 'utf8');
  }

  #spawn(args: readonly string[]): Promise<Result> {
    const child = spawn(process.execPath, [program, ...args], {
      cwd: this.folder,
      env: this.#env,
    });
    let [stdout, stderr] = ['', ''];
    child.stdout.setEncoding('utf8').on('data', (text: string) => (stdout += text));
    child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text));
    return new Promise<Result>((resolve, reject) => {
      child.once('error', reject).once('close', (code) => {
        resolve({ code, stdout, stderr });
      });
    });
  }

  /** @param command arguments, separated by spaces */
  async run(command: string): Promise<Result> {
    const args = command.split(' ');
    if (!canRunWarm(args, {})) return this.#spawn(args);
    const ran = await runWarm([process.execPath, program, ...args], this.#env, this.folder);
    return { ...ran, code: ran.code ?? null };
  }

  /** Runs a command with `-o json`, and expects its exit code. */
  async json<T = unknown>(command: string, exitCode = 0): Promise<T> {
    const { code, stdout, stderr } = await this.run(`${command} -o json`);
    expect(code, stderr + stdout).toBe(exitCode);
    return JSON.parse(stdout) as T;
  }

  async labUp(system: string): Promise<Lab> {
    const lab = await this.json<Lab>(`lab up ${system}`);
    this.#labs.push(lab);
    return lab;
  }

  async close(): Promise<void> {
    for (const { id } of this.#labs) await this.run(`lab down ${id}`);
    rmSync(this.folder, { recursive: true });
  }
}

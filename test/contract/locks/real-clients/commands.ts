/** Runs the inspection commands of the built CLI against one lab, and returns their JSON. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterAll, beforeAll, expect, onTestFinished } from 'vitest';
import { fencepost, startFencepost } from '../../../helpers/fencepost.ts';
import type { LabHandle } from '../../../helpers/servers.ts';
import { until } from '../../../helpers/until.ts';

export interface LockJson {
  readonly name: string;
  readonly state: string;
  readonly expectGrant?: string;
  readonly recognition: { readonly convention: string; readonly candidates: readonly string[] };
  readonly holders: { readonly value?: readonly { readonly owner: string }[] };
  readonly lease: { readonly kind: string };
  readonly waiters: { readonly count?: number; readonly list?: readonly object[] };
  readonly notes: readonly { readonly code: string; readonly text: string }[];
  readonly liveness?: { readonly verdict: string };
  readonly sample?: { readonly outcome: string };
}

interface Result {
  readonly code: number | undefined;
  readonly stderr: string;
  readonly expect?: string;
  readonly expectGrant?: string;
  readonly refusedBy?: readonly string[];
}

type Change = Readonly<Record<string, unknown>>;

export interface Watch {
  /** The changes of one lock so far. */
  changes(lock: string): readonly Change[];
  /** Waits for the `count`-th change of this lock that has all these fields. */
  sees(lock: string, fields: Change, count?: number): Promise<void>;
}

export interface Commands {
  ls(...args: readonly string[]): Promise<readonly LockJson[]>;
  show(name: string, ...flags: readonly string[]): Promise<LockJson>;
  /** `show` without an observation. */
  peek(name: string, ...flags: readonly string[]): Promise<LockJson>;
  history(name: string): Promise<readonly object[]>;
  /** Any command: its JSON document and exit code. */
  run(...args: readonly string[]): Promise<Result>;
  /** Releases the current grant, and overrides each guard that refuses. */
  forceRelease(name: string, ...flags: readonly string[]): Promise<Result>;
  clean(name: string): Promise<Result>;
  /** Runs until the current test ends. */
  watch(...args: readonly string[]): Watch;
}

/** JVMs that start can keep a small machine busy for seconds. */
const patience = ['--connect-timeout', '20s', '--timeout', '20s'];

export const noteCodes = ({ notes }: LockJson): string[] => notes.map(({ code }) => code);

export const waiterCount = ({ waiters }: LockJson): number | undefined =>
  waiters.count ?? waiters.list?.length;

/** Registers hooks. */
export function useCommands(lab: LabHandle): Commands {
  let folder = '';
  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'fencepost-commands-'));
  });
  afterAll(() => rm(folder, { recursive: true, force: true }));
  const env = (): Record<string, string> => ({
    FENCEPOST_TARGET: lab.target,
    XDG_STATE_HOME: folder,
  });
  const lines = async <T>(...args: readonly string[]): Promise<T[]> => {
    const { code, stdout, stderr } = await fencepost([...args, ...patience, '-o', 'jsonl'], env());
    expect(code, stdout + stderr).toBe(0);
    return stdout.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line) as T]));
  };
  const run: Commands['run'] = async (...args) => {
    const { code, stdout, stderr } = await fencepost([...args, ...patience, '-o', 'json'], env());
    return { ...(JSON.parse(stdout === '' ? '{}' : stdout) as object), code, stderr };
  };
  const show: Commands['show'] = async (name, ...flags) => {
    const [lock] = await lines<LockJson>('show', name, ...flags);
    if (lock === undefined) throw new Error(`show ${name} printed nothing`);
    return lock;
  };
  return {
    run,
    show,
    peek: (name, ...flags) => show(name, '--observe', 'off', ...flags),
    ls: (...args) => lines('ls', ...args),
    history: (name) => lines('history', name),
    async forceRelease(name, ...flags) {
      const command = ['release', name, '--observe', 'off', ...flags];
      const { expectGrant: token = '', refusedBy = [] } = await run(...command);
      const overrides = refusedBy
        .filter((guard) => guard !== 'same-grant')
        .map((guard) => `--override=${guard}=its owner was asked`);
      const execute = ['--expect', token, '--execute', '--confirm', name, '--verify', '2s'];
      return run(...command, ...execute, ...overrides);
    },
    async clean(name) {
      const plan = await run('clean', name);
      if (plan.expect === undefined) return plan;
      return run('clean', name, '--expect', plan.expect, '--execute', '--confirm', name);
    },
    watch: (...args) => startWatch(args, env()),
  };
}

function startWatch(args: readonly string[], env: Record<string, string>): Watch {
  const { child, ended } = startFencepost(
    ['watch', ...args, ...patience, '--every', '500ms', '-o', 'jsonl'],
    env,
  );
  onTestFinished(async () => {
    child.kill();
    await ended;
  });
  const all: Change[] = [];
  if (child.stdout !== null)
    createInterface(child.stdout).on('line', (line) => all.push(JSON.parse(line) as Change));
  const changes: Watch['changes'] = (lock) => all.filter((change) => change.lock === lock);
  return {
    changes,
    async sees(lock, fields, count = 1) {
      const matches = (change: Change): boolean =>
        Object.entries(fields).every(([field, value]) => change[field] === value);
      const what = `watch reports ${JSON.stringify(fields)} for ${lock}`;
      await until(what, () => changes(lock).filter(matches).length >= count, 60_000).catch(
        (cause: unknown) => {
          throw new Error(`Not seen: ${what}. Seen: ${JSON.stringify(changes(lock))}`, { cause });
        },
      );
    },
  };
}

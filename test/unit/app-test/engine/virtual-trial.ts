/** The real engine, valves and lock tracker on a virtual clock. Only processes and servers are fakes. */
import { Secrets } from '../../../../src/app-test/testbed/secrets.ts';
import { KnownEnds } from '../../../../src/app-test/testbed/known-ends.ts';
import { expect, onTestFinished, vi } from 'vitest';
import {
  TrialExecutor,
  type UsualBehavior,
} from '../../../../src/app-test/engine/trial-executor.ts';
import { TakeoverTimes } from '../../../../src/app-test/engine/takeover.ts';
import { apply } from '../../../../src/app-test/engine/apply.ts';
import type { Testbed } from '../../../../src/app-test/testbed/testbed.ts';
import type { AppSpec } from '../../../../src/app-test/file/schema.ts';
import * as actions from '../../../../src/app-test/instance/actions.ts';
import * as processes from '../../../../src/app-test/instance/app-process.ts';
import { ValveSwitch } from '../../../../src/app-test/instance/valve-switch.ts';
import type { TimingProfile } from '../../../../src/app-test/instance/profile.ts';
import type { Action, Breakpoint, Condition } from '../../../../src/app-test/record/action.ts';
import type { TrialState } from '../../../../src/app-test/strategies/state.ts';
import type { InstanceName } from '../../../../src/chaos/model/app-report.ts';
import { acquire, FakeLockServer, FakeProgram, release, signature } from './fake-program.ts';
import { advanceUntil, sleep, useVirtualClock } from '../../../helpers/virtual-clock.ts';
import { recordTrial } from '../../../../src/app-test/engine/recorder.ts';

export type ProgramScript = (program: FakeProgram) => Promise<unknown>;

export interface TrialSetup {
  /** What each instance does from its start or, with `app.trigger`, until it answers its trigger. */
  readonly A: ProgramScript;
  readonly B?: ProgramScript;
  readonly app?: Partial<AppSpec['app']>;
  /** With `first-run`, nothing is known about the program. */
  readonly profile?: Partial<TimingProfile> | 'first-run';
  readonly baseline?: Partial<UsualBehavior>;
  /** The answer of the database to the question who blocks a connection. */
  readonly blockers?: (backendId: number) => readonly number[];
  readonly knownEnds?: KnownEnds;
  readonly naturalExpiry?: boolean;
}

export const write = 'UPDATE stock';
export const looping = { mode: 'service' } as const;
export const triggered = { ...looping, trigger: [{ http: '/', method: 'POST', headers: {} }] };

/** Takes the lock, writes, and releases it. Without a hold, that takes 3 ms. */
export async function work(program: FakeProgram): Promise<void> {
  await program.lock(100);
  await program.send(write);
  await program.unlock();
}

export function before(request: string): Breakpoint {
  const [id, writes] = [signature(request), true];
  const point = { id, channel: id.replace(/:.*/, ''), request, occurrence: 1, writes };
  return { at: 'request', point: { ...point, anywhere: true } };
}

const polledMs = 250;

const usualProfile: TimingProfile = {
  ...{ startupMs: 0, startupGapMs: 0, sectionMs: 0, workMs: 0, tailMs: 0, leaseMs: 60_000 },
  ...{ takesLock: true, keepsLock: false, outlivesLease: false, triggerWaits: false },
  ...{ writesAtStartup: false, changesSchema: false },
  acquires: [signature(acquire)],
  renewals: [],
  lockRenewals: [],
  releases: [signature(release)],
  requests: new Map([acquire, write, release].map((text) => [signature(text), 1])),
};

export class VirtualTrial {
  readonly server = new FakeLockServer();
  readonly takeovers = new TakeoverTimes();
  readonly programs = new Map<InstanceName, FakeProgram>();
  readonly executor: TrialExecutor;
  readonly #setup: TrialSetup;

  /** Call it in a test. It restores the clock and the replaced functions afterwards. */
  constructor(setup: TrialSetup) {
    useVirtualClock();
    this.#setup = setup;
    const isFirst = setup.profile === 'first-run';
    const profile = { ...usualProfile, ...(isFirst ? {} : setup.profile) };
    const isLock = (record: string): boolean => record.startsWith('lock');
    const scope = { records: ['lock'], includes: isLock, isLock };
    const testbed = this.#testbed();
    const baseline = {
      ...{
        scope,
        profile: isFirst ? undefined : profile,
        lockNames: ['lock'],
        points: [],
      },
      ...{ background: new Set(), backgroundReads: new Map(), faultFree: [] },
      serialRuns: { basis: { file: '' }, newEncoder: () => undefined },
      lastingCauses: new Set(),
      ...setup.baseline,
    } as unknown as UsualBehavior;
    const { naturalExpiry = false } = setup;
    const options = { naturalExpiry, takeovers: this.takeovers, isLeaseTooLong: false };
    this.executor = new TrialExecutor(testbed, baseline, {
      ...options,
      fault: 'overlap',
      folder: '',
      pool: undefined,
    });
    // The actions need a profile even if the executor began without one.
    Object.assign(baseline, { profile });
    this.#replaceProcesses();
  }

  /** @returns the state afterwards, with the virtual time */
  async apply(action: Action): Promise<TrialState & { readonly atMs: number }> {
    return { ...(await advanceUntil(apply(this.executor, action))), atMs: performance.now() };
  }

  record(): ReturnType<typeof recordTrial> {
    return recordTrial(this.executor);
  }

  async start(instance: InstanceName, breakpoint?: Breakpoint): Promise<void> {
    await this.apply({ type: 'start', instance, breakpoint });
  }

  /** Starts A, and waits until that request is held. */
  async holdA(request = write): Promise<void> {
    await this.start('A', before(request));
    await this.wait('A', 'point');
  }

  wait(instance: InstanceName, until: Condition, withinMs?: number): ReturnType<typeof this.apply> {
    return this.apply({ type: 'wait', instance, until, ...(withinMs && { withinMs }) });
  }

  async advanceTo(atMs: number): Promise<void> {
    await advanceUntil(sleep(atMs - performance.now()));
  }

  /**
   * Waits for a decision that is due at `dueMs`, but skips the polls until shortly before it. One that
   * was due earlier is then made at once.
   */
  async decide(instance: InstanceName, until: Condition, dueMs: number): Promise<TrialState> {
    if (dueMs - polledMs > performance.now()) await this.advanceTo(dueMs - polledMs);
    const { atMs, ...state } = await this.wait(instance, until);
    expect(atMs).toBe(dueMs);
    return state;
  }

  #testbed(): Testbed {
    const { app, blockers = () => [] } = this.#setup;
    const sql = { blockers: (ids: readonly number[]) => Promise.resolve(ids.flatMap(blockers)) };
    return {
      file: {
        app: { mode: 'job', rounds: 1, vars: {}, timeout: 12_000, ...app },
        invariants: [],
        dependencies: {},
      },
      store: this.server,
      live: false,
      prepared: {},
      services: new Map([['db', { sql }]]),
      knownEnds: this.#setup.knownEnds ?? new KnownEnds(),
      secrets: new Secrets(),
      signal: new AbortController().signal,
      onProgress: () => undefined,
    } as unknown as Testbed;
  }

  #replaceProcesses(): void {
    const run = (name: InstanceName, process: InstanceName): Promise<unknown> | undefined => {
      const program = this.programs.get(process);
      return program && (this.#setup[name] ?? this.#setup.A)(program);
    };
    const spies = [
      vi.spyOn(processes, 'startProcess').mockImplementation((testbed, name, valve) => {
        const valves = new ValveSwitch(valve);
        const program = new FakeProgram(name, valves, this.server);
        this.programs.set(name, program);
        if (testbed.file.app.trigger === undefined) void run(name, name);
        const process = {
          testbed,
          variables: { name },
          program,
          valves,
          sessions: [],
          divide: vi.fn(),
        };
        return Promise.resolve(process as unknown as processes.AppProcess);
      }),
      vi.spyOn(actions, 'canConnect').mockResolvedValue({ ok: true, text: 'connected' }),
      vi.spyOn(actions, 'runAction').mockImplementation(async (_context, _action, variables) => {
        await run(variables['instance'] as InstanceName, variables['name'] as InstanceName);
        return { ok: true, text: 'status 200' };
      }),
    ];
    onTestFinished(() => {
      for (const spy of spies) spy.mockRestore();
    });
  }
}

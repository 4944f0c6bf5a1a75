/** An executor without processes. A test states how the instances react, and gets the schedule. */
import { processKind } from '../../../src/app-test/unit/process.ts';
import type { Action } from '../../../src/app-test/record/action.ts';
import type { RecordedRequest, TrialFacts } from '../../../src/app-test/record/trial.ts';
import type { InstanceState, TrialState } from '../../../src/app-test/strategies/state.ts';
import type { ProgramFacts } from '../../../src/app-test/strategies/strategy.ts';
import type { PausePoint, TrialSpec } from '../../../src/chaos/model/app-report.ts';
import { strategyOf } from '../../../src/app-test/strategies/registry.ts';

export function point(request: string, more: Partial<PausePoint> = {}): PausePoint {
  const channel = more.lockEffect === undefined ? 'db' : 'lock';
  const writes = request !== 'SELECT';
  return { id: `${channel}:${request}`, channel, request, occurrence: 1, writes, ...more };
}

const [acquire, release] = [
  point('SET', { lockEffect: 'acquire' }),
  point('DEL', { lockEffect: 'release' }),
];
export const underLock = [point('SELECT'), point('UPDATE'), release];
export const anywhere = [acquire, ...underLock, point('COMMIT')].map((one): PausePoint => ({
  ...one,
  anywhere: true,
}));

export function program({
  profile,
  ...more
}: Partial<Omit<ProgramFacts, 'profile'>> & { profile?: object } = {}): ProgramFacts {
  return {
    profile: {
      ...{ startupMs: 100, startupGapMs: 0, sectionMs: 10, workMs: 20, tailMs: 0, leaseMs: 3000 },
      ...{
        acquires: [acquire.id],
        renewals: [],
        lockRenewals: [],
        releases: [release.id],
        requests: new Map(),
      },
      ...{ takesLock: true, keepsLock: false, outlivesLease: false, writesAtStartup: false },
      ...{ triggerWaits: false, changesSchema: false },
      ...profile,
    },
    lockNames: ['lock'],
    points: underLock,
    anyPoints: anywhere,
    stable: [...underLock, ...anywhere],
    acquirePoints: [{ ...acquire, occurrence: 0 }],
    keepalivePoints: [],
    unit: processKind.traits(undefined),
    canShareProcess: false,
    leaderWork: [],
    recoveryMs: 30_000,
    timeoutMs: 30_000,
    ...more,
  };
}

export function request(text: string, more: Partial<RecordedRequest> = {}): RecordedRequest {
  const writes = !text.startsWith('SELECT');
  const atMs = more.atMs ?? 0;
  return {
    ...{ instance: 'A', channel: 'db', text, signature: `db:${text}`, role: 'data', writes },
    ...{ objects: ['account'], arrivedMs: atMs - 0.2, sentMs: atMs - 0.1, atMs },
    ...{ point: point(text), anyPoint: point(text, { anywhere: true }) },
    reply: { text: 'ok', status: 'accepted' },
    committedMs: writes ? atMs : undefined,
    ...more,
  };
}

export function trialFacts(more: Partial<TrialFacts>): TrialFacts {
  return {
    ...{ fault: 'overlap', oneProcess: false, baseline: '', ending: { outcome: 'passed' } },
    ...{ schedule: [], requests: [], grants: [], events: [], evidence: [] },
    ...{ reruns: [], observed: [], checked: [] },
    ...more,
  };
}

export const lock = (more: object = {}) =>
  ({ name: 'lock', expiry: 'server', leftMs: 3000, inSession: false, ...more }) as const;

type Change = Partial<Omit<TrialState, 'A' | 'B'>> & {
  A?: Partial<InstanceState>;
  B?: Partial<InstanceState>;
};

function describe(action: Action) {
  const { type, instance } = action;
  const detail = ['until', 'when', 'fault', 'only'].flatMap((key) =>
    key in action ? action[key as keyof Action] : [],
  );
  const flags = ['standby', 'sameProcess'].filter((key) => Boolean(action[key as keyof Action]));
  return [type, instance, ...detail, ...flags].join(' ');
}

const faults = ['fail', 'lose-reply', 'resume', 'crash', 'stop', 'heal', 'server'];
const proof = { source: 'fake', fact: 'it happened', proves: 'the fault', holds: true };

/** By default, A reaches its breakpoint under the lock, B takes over or runs, and both write. */
function usualChange(action: Action, state: TrialState): Change {
  const { type, instance } = action;
  const held = { held: true, lastHeld: { channel: 'db', text: 'UPDATE', delivered: true } };
  const done = { finished: true, exited: true, locks: [], requests: [request('UPDATE')] };
  const evidence = faults.includes(type) ? [...state.evidence, proof] : state.evidence;
  if (type === 'start') return { [instance]: { started: true } };
  if (type === 'expire') return { A: { locks: [] } };
  if (type === 'check' && action.when === 'during') return { takeover: true };
  if (type === 'deliver' || faults.includes(type)) return { evidence, [instance]: { held: false } };
  if (type !== 'wait' || action.until === 'ready') return {};
  if (action.until === 'point') return { evidence: [proof], A: { ...held, locks: [lock()] } };
  return action.until === 'end' ? { A: done, B: done } : { [instance]: done };
}

/** @param reactions by action, such as `wait B turn`. A list gives one for each time. */
export function play(
  plan: TrialSpec,
  facts: ProgramFacts = program(),
  reactions: Record<string, Change | Change[]> = {},
) {
  const idle = { started: false, held: false, finished: false, exited: false, answered: false };
  const instance = { ...idle, failed: false, locks: [], requests: [], summary: '' };
  let state: TrialState = {
    ...{ A: instance, B: instance, timedOut: false, takeover: false },
    ...{ deadlocked: false, hasSessions: false, evidence: [], violated: [] },
  };
  const schedule: string[] = [];
  const actions: Action[] = [];
  const script = strategyOf(plan.fault).run(plan, facts);
  for (let step = script.next(); ; step = script.next(state)) {
    if (step.done === true) return { ...step.value, schedule, actions, state };
    const name = describe(step.value);
    const times = schedule.filter((one) => one === name).length;
    const change = [reactions[name] ?? []].flat()[times] ?? usualChange(step.value, state);
    const [A, B] = [
      { ...state.A, ...change.A },
      { ...state.B, ...change.B },
    ];
    state = { ...state, timedOut: false, ...change, A, B };
    schedule.push(name);
    actions.push(step.value);
  }
}

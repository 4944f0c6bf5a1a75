/** Applies the actions of a strategy to the real instances and servers of a trial. */
import type { Action, ActionType } from '../record/action.ts';
import type { TrialState } from '../strategies/state.ts';
import { expire } from './leases.ts';
import { crash, pause, stop } from './process-faults.ts';
import { cut, deliver, fail, loseReply, noteTrap } from './proxy-faults.ts';
import { outlast, timePause } from './real-pause.ts';
import { applyServerFault } from './server-faults.ts';
import { awaitTakeover, settle } from './settle.ts';
import type { TrialExecutor } from './trial-executor.ts';
import { checkAfter, checkDuring } from './trial-result.ts';
import { stateOf } from './trial-state.ts';
import { disconnect, endSession, enqueue, prolong, reconnect } from './waiter-faults.ts';

type Handler<Type extends ActionType> = (trial: TrialExecutor, action: Action<Type>) => unknown;

const handlers: { readonly [Type in ActionType]: Handler<Type> } = {
  start,
  wait: (trial, action) => (action.until === 'takeover' ? awaitTakeover : settle)(trial, action),
  suspend: (trial, { instance, what }) => {
    if (!trial.sharesProcess) trial.instance(instance).valve.suspend(what);
  },
  deliver,
  fail,
  'lose-reply': loseReply,
  'end-delay': (trial, { instance }) => trial.instance(instance).valve.trap?.release(),
  pause,
  'time-pause': timePause,
  outlast,
  resume: ({ undo }) => undo.pause?.(),
  crash,
  stop,
  expire: async (trial, action) => (trial.unexpired = await expire(trial, action)),
  cut,
  heal: ({ undo }) => undo.cut?.(),
  disconnect,
  reconnect,
  'end-session': endSession,
  prolong,
  enqueue,
  dequeue: ({ undo }) => undo.enqueue?.(),
  server: applyServerFault,
  note: (trial, { instance, kind, text, isOnServers }) => {
    trial.events.push({ atMs: performance.now(), instance, kind, text, isOnServers });
  },
  check: (trial, { when }) => (when === 'during' ? checkDuring : checkAfter)(trial),
  rerun,
};

/** @returns the state after the action @throws {Inconclusive} */
export async function apply<Type extends ActionType>(
  trial: TrialExecutor,
  action: Action<Type>,
): Promise<TrialState> {
  trial.schedule.push(action as Action);
  await handlers[action.type](trial, action);
  noteTrap(trial);
  return stateOf(trial);
}

async function start(trial: TrialExecutor, action: Action<'start'>): Promise<void> {
  const { instance: name, sameProcess = false } = action;
  trial.actors.set(
    name,
    await (sameProcess ? trial.triggerAgain(name) : trial.start(name, action)),
  );
}

async function rerun(trial: TrialExecutor, { instance: name }: Action<'rerun'>): Promise<void> {
  const { baseline } = trial;
  await trial.stop();
  trial.reruns.push({
    instance: name,
    violated: trial.violations.after.map(({ invariant }) => invariant),
  });
  trial.violations.after = [];
  trial.hasFinalCheck = false;
  for (const owner of ['A', 'B'] as const) {
    const records = trial.tracker.recordsOf(owner);
    if (records.length === 0) continue;
    await trial.tracker.endLeases(owner, (_, record) => baseline.scope.includes(record));
    await trial.waitForExpiry(owner, records);
  }
  trial.addEvent(name, 'fault', 'had written nothing, so it ran once more, alone');
  await trial.finish([await trial.start(name)]);
}

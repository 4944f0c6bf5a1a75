import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { z } from 'zod';
import type { Actor } from '../../../../src/scenario-run/workers/actor.ts';
import type { ResultMessage } from '../../../../src/scenario-run/workers/worker-protocol.ts';
import { FaultLog } from '../../../../src/scenario-run/engine/fault-log.ts';
import type { Fault } from '../../../../src/scenario-run/faults/fault.ts';
import type { SharedFaultContext } from '../../../../src/chaos/server-faults/system-fault.ts';
import { endOnce } from '../../../../src/chaos/server-faults/fault.ts';
import { untilTrue } from '../../../../src/base/platform/until-true.ts';
import { HistoryRecorder } from '../../../../src/locks/history/recorder.ts';
import { readJournal, UndoJournal } from '../../../../src/chaos/recovery/undo-journal.ts';
import { FaultNotApplied } from '../../../../src/base/domain/errors.ts';
import { partial } from '../../../helpers/partial.ts';

let folder: string;
let journal: UndoJournal;
beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'fencepost-fault-log-'));
  journal = await UndoJournal.open({ XDG_STATE_HOME: folder }, 'run', folder);
});
afterEach(() => {
  rmSync(folder, { recursive: true });
});

const group = { pid: 1, startTime: 'never' };
const undo = { type: 'kill-group', group } as const;
/** Stubs suffice: the log only passes the worker, proxies and context to the fault. */
const actor = partial<Actor>({ handle: { id: 'A' }, proxies: {}, owner: undefined });
const context = partial<SharedFaultContext>({ protocol: { shortfallCodes: ['too-few'] } });

function faultNamed(name: string, end: () => Promise<readonly []>): Fault {
  return {
    name,
    title: name,
    options: z.strictObject({}),
    kind: 'lasting',
    silences: false,
    undo: 'nothing',
    async begin({ willDo }) {
      await willDo(name, undo);
      return { target: 'A', evidence: [], end: endOnce(end) };
    },
  };
}

function logOf(
  faults: readonly Fault[],
  signal: AbortSignal = new AbortController().signal,
): FaultLog {
  const head = {
    runId: 'r',
    scenario: 's',
    tool: 't',
    seed: 's',
    clock: 'host-monotonic',
  } as const;
  const recorder = new HistoryRecorder({ ...head, accept: 'any', invariants: [] }, 0n);
  const findFault = (name: string) => faults.find((fault) => fault.name === name);
  return new FaultLog({ recorder, journal, context, signal, findFault });
}

const step = (fault: string) =>
  ({
    kind: 'fault',
    id: `A-${fault}`,
    line: 1,
    fault,
    worker: 'A',
    options: {},
    lifetime: { leaseFactor: 0, addMs: 60_000 },
  }) as const;
const pending = () => readJournal(journal.file)?.pending.map(({ what }) => what);

describe('FaultLog', () => {
  test('an unconfirmed acquire shows no protection once a lock has been granted during the fault', async () => {
    const log = logOf([faultNamed('hold-replication', () => Promise.resolve([]))]);
    const { beganAtMs } = await log.begin(step('hold-replication'), actor, 60_000);
    const refusal = { code: 'too-few' } as ResultMessage;
    expect(log.protection(refusal, undefined)).toMatch(/^WAIT/);
    expect(log.protection(refusal, beganAtMs - 1)).toMatch(/^WAIT/);
    expect(log.protection(refusal, beganAtMs + 1)).toBeUndefined();
    await log.endAll();
  });

  test('ends all faults in reverse order and leaves a failed undo pending', async () => {
    const ended: string[] = [];
    let broken = true;
    const log = logOf([
      faultNamed('first', () => Promise.resolve(void ended.push('first')).then(() => [])),
      faultNamed('stuck', () =>
        broken ? Promise.reject(new Error('it is stuck')) : Promise.resolve([]),
      ),
      faultNamed('last', () => Promise.resolve(void ended.push('last')).then(() => [])),
    ]);
    for (const name of ['first', 'stuck', 'last']) await log.begin(step(name), actor, 60_000);
    expect(await log.endAll()).toEqual(['fault A-stuck could not be ended: it is stuck']);
    expect(ended).toEqual(['last', 'first']);
    expect([...log.active.keys()]).toEqual(['A-stuck']);
    expect(pending()).toEqual(['stuck']);
    expect(journal.close()).toBe(false);

    broken = false;
    expect(await log.endAll()).toEqual([]);
    expect(log.failures).toHaveLength(1);
    expect(pending()).toEqual([]);
    expect(journal.close()).toBe(true);
    expect(log.reports().map(({ endedAtMs }) => endedAtMs === undefined)).not.toContain(true);
  });

  test('journals each fault with its undo action', async () => {
    const log = logOf([faultNamed('first', () => Promise.resolve([]))]);
    await log.begin(step('first'), actor, 60_000);
    expect(readJournal(journal.file)?.pending).toMatchObject([{ what: 'first', undo }]);
    await log.endAll();
  });

  test('Ctrl-C aborts the start of a fault but not its cleanup', async () => {
    const run = new AbortController();
    const given: AbortSignal[] = [];
    const patient: Fault = {
      ...faultNamed('patient', () => Promise.resolve([])),
      begin({ signal }) {
        given.push(signal);
        let looks = 0;
        const end = async () => {
          await untilTrue(() => (looks += 1) > 2, 1000, signal);
          return [];
        };
        return Promise.resolve({ target: 'A', evidence: [], end: endOnce(end) });
      },
    };
    const log = logOf([patient], run.signal);
    await log.begin(step('patient'), actor, 60_000);
    run.abort();
    expect(await log.endAll()).toEqual([]);
    await log.begin(step('patient'), actor, 60_000);
    expect(given.map(({ aborted }) => aborted)).toEqual([false, true]);
    await log.endAll().catch(() => undefined);
  });

  test('keeps the undo of a failed fault unless the fault was not applied', async () => {
    const failing = (name: string, error: Error): Fault => ({
      ...faultNamed(name, () => Promise.resolve([])),
      async begin({ willDo }) {
        await willDo(name, undo);
        throw error;
      },
    });
    const log = logOf([
      failing('late', new FaultNotApplied('too late', { code: 'fault-not-applied' })),
      failing('lost', new Error('no reply')),
    ]);
    await expect(log.begin(step('late'), actor, 1000)).rejects.toThrow('too late');
    expect(pending()).toEqual([]);
    await expect(log.begin(step('lost'), actor, 1000)).rejects.toThrow('no reply');
    expect(pending()).toEqual(['lost']);
  });
});

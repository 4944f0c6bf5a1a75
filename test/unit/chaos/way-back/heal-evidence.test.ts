/** States that no single run leaves behind. `heal` must not take a lack of evidence for safety. */
import { existsSync, rmSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { healJournal } from '../../../../src/chaos/heal.ts';
import { witnessKey } from '../../../../src/chaos/protocol/cluster-access.ts';
import {
  markDone,
  readJournal,
  UndoJournal,
  type Undo,
} from '../../../../src/chaos/recovery/undo-journal.ts';
import { urlWithoutPassword } from '../../../../src/base/domain/full-url.ts';
import { scratchFolder } from '../../../helpers/app-harness.ts';
import { advanceUntil } from '../../../helpers/virtual-clock.ts';
import { found, type Topology } from './cluster.ts';
import { Machine } from './machine.ts';
import { host } from './redis-commands.ts';
import { contextOf, healByContext } from './simulated-case.ts';
import { simulatedSystems } from './systems.ts';

function stageOf(topology: Topology) {
  const machine = new Machine();
  machine.reset(topology);
  const { cluster } = machine;
  cluster.failsOver = false;
  const systems = simulatedSystems(machine);
  const events: string[] = [];
  machine.onEvent = (event) => events.push(event);
  const server = (name: string) => found(cluster.servers.find((one) => one.name === name));
  return {
    ...{ machine, cluster, systems, topology, server },
    kill(...names: string[]) {
      for (const name of names) server(name).isDead = true;
    },
    starts: () => events.filter((event) => event.startsWith('start')),
    /** As if the user had named each server in `--start`, unless `starts` is given. */
    heal: (listed?: string[], starts = listed ?? cluster.servers.map(({ name }) => name)) =>
      advanceUntil(
        healByContext(
          { systems, topology, folder: scratchFolder() },
          { listed: listed ?? cluster.servers.map(({ name }) => name), starts },
        ),
      ),
  };
}

describe('heal --context', () => {
  test.each(['sentinel', 'ensemble'] as const)(
    'on %s starts a server that no run has stopped only if the user names it',
    async (topology) => {
      const stage = stageOf(topology);
      stage.kill('r2');
      const { exitCode, lastLine } = await stage.heal(undefined, []);
      expect([exitCode, stage.starts()]).toEqual([7, []]);
      expect(lastLine).toContain('--start r2');
      expect((await stage.heal(undefined, ['r2'])).exitCode).toBe(0);
    },
  );

  test('starts the server that a run has stopped, and only this once', async () => {
    const stage = stageOf('sentinel');
    stage.cluster.write(stage.server('r1'), 'fencepost-run-stopped', 'r2');
    stage.kill('r2', 'r3');
    await stage.heal(undefined, []);
    stage.kill('r2');
    expect([(await stage.heal(undefined, [])).exitCode, stage.starts()]).toEqual([7, ['start r2']]);
  });

  test('rejects the name of an unknown server', async () => {
    await expect(stageOf('sentinel').heal(undefined, ['r9'])).rejects.toMatchObject({
      code: 'unknown-server',
    });
  });

  test.each([
    ['does not trust a primary that restarted empty', false, []],
    ['trusts a primary that has the witness', true, ['start r2', 'start r3']],
  ])('without a sentinel %s', async (_, hasWitness, starts) => {
    const stage = stageOf('sentinel');
    stage.cluster.sentinelsAnswer = false;
    stage.kill('r1', 'r2', 'r3');
    stage.cluster.start(stage.server('r1'));
    stage.cluster.write(stage.server('r1'), hasWitness ? witnessKey : 'written since', 'x');
    await stage.heal();
    expect(stage.starts()).toEqual(starts);
  });

  test('asks for the sentinels first, and restores the cluster once they are back', async () => {
    const stage = stageOf('sentinel');
    stage.cluster.sentinelsAnswer = false;
    stage.kill('r1');
    const { exitCode, lastLine } = await stage.heal();
    expect([exitCode, stage.starts()]).toEqual([7, []]);
    expect(lastLine).toMatch(/Start the sentinels.*SENTINEL FAILOVER/);
    Object.assign(stage.cluster, { sentinelsAnswer: true, failsOver: true });
    expect([(await stage.heal()).exitCode, stage.cluster.hasCanary()]).toEqual([0, true]);
  });

  test('does not start a primary that an unlisted replica may follow', async () => {
    const stage = stageOf('moving');
    stage.kill('r1');
    const { exitCode, lastLine } = await stage.heal(['r1']);
    expect([exitCode, stage.starts(), stage.cluster.hasCanary()]).toEqual([7, [], true]);
    expect(lastLine).toContain('`servers` omits');
  });

  test.each([
    ['sentinel', ['r1', 'r2', 'r3']],
    ['fixed', ['r1', 'r2', 'r3']],
    ['cluster', ['r1', 'r2']],
    ['cluster', ['r1', 'r2', 'r3', 'r4', 'r5', 'r6']],
  ] as const)('on %s starts none of %j, whose files are unknown', async (topology, names) => {
    const stage = stageOf(topology);
    stage.kill(...names);
    expect([(await stage.heal()).exitCode, stage.starts()]).toEqual([7, []]);
  });

  test.each([
    [false, /answer and are in sync. Not checked: its data/],
    [true, /is whole$/],
  ])('says "whole" only of a cluster that has a witness (%s)', async (hasWitness, line) => {
    const stage = stageOf('sentinel');
    if (hasWitness) stage.cluster.write(stage.server('r1'), witnessKey, witnessKey);
    const { exitCode, lastLine } = await stage.heal();
    expect([exitCode, lastLine]).toEqual([0, expect.stringMatching(line)]);
  });

  test.each([
    [false, 0],
    [true, 7],
  ])(
    'repoints a replaced primary only if it has no later write (%s)',
    async (hasWrite, exitCode) => {
      const stage = stageOf('moving');
      stage.cluster.promote(stage.server('r2'));
      if (hasWrite) stage.cluster.write(stage.server('r1'), 'order', 'paid');
      const healed = await stage.heal();
      expect([healed.exitCode, healed.lastLine.includes('Compare the data of r1')]).toEqual([
        exitCode,
        hasWrite,
      ]);
    },
  );

  test('starts the replicas once the operator has started the primary', async () => {
    const stage = stageOf('fixed');
    stage.kill('r2', 'r3');
    expect([(await stage.heal()).exitCode, stage.cluster.hasCanary()]).toEqual([0, true]);
  });
});

describe('heal with a journal', () => {
  /** The witness has the ID 1. */
  async function journalOf(stage: ReturnType<typeof stageOf>, ...undos: Undo[]) {
    const folder = scratchFolder();
    const target = urlWithoutPassword(contextOf(stage.topology).target);
    const origin = { target, recoveryMs: 3000 };
    const journal = await UndoJournal.open({ XDG_STATE_HOME: folder }, 'run', folder, origin);
    const servers = stage.cluster.servers.map(({ name, port }) => ({ name, host, port }));
    const cluster = { target, servers, folder, isDestructive: true };
    journal.will('a fault', { type: 'restore-cluster', ...cluster });
    journal.will('the data', { type: 'check-witness', keys: ['canary of r1'] });
    for (const undo of undos) journal.will(undo.type, undo);
    const state = found(readJournal(journal.file));
    const secrets = { password: undefined, resourceUrl: undefined };
    const result = () => advanceUntil(healJournal(stage.systems, state, secrets));
    return { file: journal.file, result, heal: async () => (await result()).left };
  }
  const on = (port: number, command: string, folder = '/') => ({
    name: `r${port}`,
    ...{ host, port, command, folder },
  });

  test.each([
    [false, []],
    [true, ['start r1']],
  ])(
    'if all are dead, a primary whose plan accepted its restart (%s) is started',
    async (restartsFromLog, starts) => {
      const stage = stageOf('fixed');
      const journal = await journalOf(stage, {
        type: 'start-server',
        ...on(1, 'start'),
        restartsFromLog,
      });
      stage.kill('r1', 'r2', 'r3');
      await journal.heal();
      expect(stage.starts()).toEqual(starts);
    },
  );

  test.each([
    ['is unchanged', /was lost/, () => undefined],
    ['is deleted', /was not checked/, rmSync],
    [
      'is finished and deleted by another process',
      /^$/,
      (file: string) => {
        markDone(file, 1);
        rmSync(file);
      },
    ],
  ])('the witness is missing, and the journal %s', async (_, left, change) => {
    const stage = stageOf('sentinel');
    const journal = await journalOf(stage, { type: 'thaw-server', ...on(2, 'thaw') });
    stage.cluster.write(stage.server('r1'), 'canary of r1', undefined);
    stage.machine.onEvent = () => {
      change(journal.file);
    };
    expect((await journal.heal()).join()).toMatch(left);
  });

  test('a full disk keeps neither a server down nor the journal', async () => {
    const stage = stageOf('sentinel');
    const thaw = { type: 'thaw-server', ...on(2, 'thaw') } as const;
    const journal = await journalOf(stage, thaw, { type: 'start-server', ...on(3, 'start') });
    stage.server('r2').isFrozen = true;
    stage.kill('r3');
    stage.machine.isDiskFull = true;
    expect(await journal.heal()).toEqual([]);
    expect([stage.cluster.isWhole(), existsSync(journal.file)]).toEqual([true, false]);
  });

  test('the watchdog finishes the journal while heal is still starting', async () => {
    const stage = stageOf('sentinel');
    const journal = await journalOf(stage);
    const healed = journal.heal();
    markDone(journal.file, 1);
    rmSync(journal.file);
    stage.cluster.write(stage.server('r1'), 'canary of r1', undefined);
    expect(await healed).toEqual([]);
  });

  test('lists the faults that it has undone, and not its own checks', async () => {
    const stage = stageOf('sentinel');
    const journal = await journalOf(stage, { type: 'thaw-server', ...on(2, 'thaw') });
    stage.server('r2').isFrozen = true;
    expect(await journal.result()).toMatchObject({ undone: ['thaw-server'], left: [] });
  });

  test('each server gets the command that was saved for it', async () => {
    const stage = stageOf('sentinel');
    const [second, third] = [scratchFolder(), scratchFolder()];
    const journal = await journalOf(
      stage,
      { type: 'thaw-server', ...on(2, 'thaw', second) },
      { type: 'thaw-server', ...on(3, 'thaw', third) },
    );
    for (const name of ['r2', 'r3']) stage.server(name).isFrozen = true;
    const folders: Record<string, unknown> = {};
    stage.machine.onEvent = (event) => {
      folders[event] = stage.machine.folders.get('thaw');
    };
    expect(await journal.heal()).toEqual([]);
    expect(folders).toMatchObject({ 'thaw r2': second, 'thaw r3': third });
  });

  test('each saved command of a server runs for its own action, and in its own folder', async () => {
    const stage = stageOf('fixed');
    const [first, second] = [scratchFolder(), scratchFolder()];
    const journal = await journalOf(
      stage,
      { type: 'rejoin-server', ...on(2, 'rejoin', first) },
      { type: 'end-fault', fault: 'own-fault', proof: 'proof', ...on(2, 'end', second) },
    );
    Object.assign(stage.server('r2'), { isIsolated: true, hasOwnFault: true });
    expect(await journal.heal()).toEqual([]);
    expect(stage.cluster.isWhole()).toBe(true);
    expect(Object.fromEntries(stage.machine.folders)).toEqual({
      rejoin: first,
      end: second,
      proof: second,
    });
  });
});

/** The table's endings for one command of the context, on a simulated cluster. */
import { describe, expect, test } from 'vitest';
import { markDone, readJournal } from '../../../../src/chaos/recovery/undo-journal.ts';
import { advanceUntil } from '../../../helpers/virtual-clock.ts';
import { mishapDelaysMs, mishaps, objections, type Mishap } from '../../../helpers/way-back.ts';
import { isFullSoak } from '../../../soak/size.ts';
import { found } from './cluster.ts';
import type { Obstacle } from './machine.ts';
import { healByContext, healByJournal, runCase, type Stage } from './simulated-case.ts';
import { stageOf, table } from './stages.ts';

type Seen = Awaited<ReturnType<typeof runCase>>;

/** @param point the number of the command that has the mishap */
function withMishap(stage: Stage, mishap: Mishap, point: number): Stage {
  const actions: string[] = [];
  return {
    ...stage,
    arrange: (cluster) => (cluster.reportsLogs ||= mishap === 'comes-back-empty'),
    obstacleTo(action) {
      const isHit = action !== 'proof' && actions.push(action) - 1 === point;
      if (mishap === 'keeps-failing') return action === actions[point] ? 'fails' : undefined;
      if (!isHit) return undefined;
      if (mishap !== 'comes-back-empty') return { delayMs: mishapDelaysMs[mishap] };
      Object.assign(stage.machine.cluster, { hasDisks: false, restartsDeadAfterMs: 0 });
      return undefined;
    },
  };
}

/** Adds to the oracle what the plan has promised, and that `heal` finishes what the run has left. */
async function judge(stage: Stage, seen: Seen): Promise<string[]> {
  const { cluster } = stage.machine;
  // A run that is refused has promised nothing.
  const { writeLossMs = 0, mayLoseAllData = false } = seen.plan ?? {};
  if (mayLoseAllData && !seen.hasCanary)
    return objections(seen).filter((one) => one !== 'the canary data is gone');
  const wrong = objections(seen);
  if (writeLossMs > 0 && cluster.lostWritesMs > writeLossMs)
    wrong.push(`${cluster.lostWritesMs} ms of writes were lost`);
  if (seen.exitCode !== 7) return wrong;
  const { exitCode, lastLine } = await advanceUntil(healByJournal(stage, seen.file));
  if (exitCode !== 0 || !cluster.isWhole() || !cluster.hasCanary())
    wrong.push(`heal has not restored the cluster: ${lastLine}`);
  return wrong;
}

describe.each(table)('on $topology', ({ topology, subjects }) => {
  test.each(subjects)('$name survives each mishap of each command', async ({ name }) => {
    // The trial of `freeze` is the same before each fault, so one of them has it.
    const overridden = isFullSoak || name === 'freeze-primary' ? [] : ['way-back'];
    const stage = { ...stageOf(topology, name), overridden };
    const commands: string[] = [];
    const obstacleTo = (action: string, server = ''): Obstacle => {
      if (action !== 'proof') commands.push(`${action} ${server}`);
      return undefined;
    };
    expect(objections(await runCase({ ...stage, obstacleTo }, 'none'))).toEqual([]);
    const wrong: string[] = [];
    for (const [point, command] of commands.entries()) {
      // Without SOAK_FULL=1, the topologies take turns at the pairs of a command and a mishap.
      const turn = point + table.findIndex((row) => row.topology === topology);
      for (const mishap of mishaps.filter((_, at) => isFullSoak || (turn + at) % 4 === 0)) {
        const seen = await runCase(withMishap(stage, mishap, point), 'none');
        wrong.push(...(await judge(stage, seen)).map((one) => `${command} ${mishap}: ${one}`));
      }
    }
    expect(wrong).toEqual([]);
  });
});

/** @param obstacles by action and server, such as `kill r1`. Each applies once a fault has frozen or killed r1. */
function obstructed(stage: Stage, obstacles: Record<string, Obstacle>): Stage {
  let hasBegun = false;
  return {
    ...stage,
    obstacleTo(action, name = '') {
      hasBegun ||= name === 'r1';
      return hasBegun ? (obstacles[`${action} ${name}`] ?? obstacles[action]) : undefined;
    },
  };
}

const never = { delayMs: 3_600_000 };

describe('a command that timed out', () => {
  test('is undone by the run if its effect is seen within `recovery`', async () => {
    const base = { ...stageOf('sentinel', 'lose-primary'), recoveryMs: 60_000 };
    const seen = await runCase(obstructed(base, { kill: { delayMs: 85_000 } }), 'none');
    expect([objections(seen), seen.isWhole, seen.report?.cluster?.kills]).toEqual([[], true, 1]);
  });

  test('is not taken for done because its server is still frozen', async () => {
    const base = stageOf('sentinel', 'crash-primary');
    const thaws: Obstacle[] = ['fails'];
    const obstacleTo: Stage['obstacleTo'] = (action, name) => {
      if (action === 'kill') return { delayMs: 200_000 };
      return action === 'thaw' && name === 'r1' ? thaws.shift() : undefined;
    };
    const seen = await runCase({ ...base, obstacleTo }, 'none');
    expect([seen.exitCode, await judge(base, seen)]).toEqual([7, []]);
  });

  test('keeps `heal` from succeeding until the user drops its entry', async () => {
    const stage = obstructed(stageOf('sentinel', 'crash-primary'), { kill: never });
    const obstacleTo: Stage['obstacleTo'] = (...command) => {
      // The oracle does not wait for this effect.
      queueMicrotask(() => (stage.machine.quietAtMs = 0));
      return stage.obstacleTo?.(...command);
    };
    const { exitCode, isWhole, file, report } = await runCase({ ...stage, obstacleTo }, 'none');
    expect([exitCode, isWhole, report?.cluster?.problems]).toEqual([
      7,
      true,
      expect.arrayContaining([expect.stringMatching(/"kill".* may still take effect/)]),
    ]);
    expect((await advanceUntil(healByJournal(stage, file))).exitCode).toBe(7);
    expect((await advanceUntil(healByContext(stage))).lastLine).toContain('NOT WHOLE');
    const { pending } = found(readJournal(file));
    markDone(file, found(pending.find(({ undo }) => undo.type === 'late-command')).id);
    expect((await advanceUntil(healByJournal(stage, file))).exitCode).toBe(0);
  });
});

describe('a clock', () => {
  test('resumes replication while the freeze of the primary is still running', async () => {
    const base = { ...stageOf('sentinel', 'lose-primary'), overridden: ['way-back'] };
    const seen = await runCase(obstructed(base, { 'freeze r1': { delayMs: 50_000 } }), 'none');
    const commands = seen.events.filter((event) => /^(?:freeze|thaw|kill)/.test(event));
    expect(commands.slice(2, 5)).toEqual(['thaw r2', 'thaw r3', 'freeze r1']);
    expect([await judge(base, seen), seen.report?.cluster?.kills]).toEqual([[], 0]);
  });

  test.each(['crash-primary', 'freeze-primary'])(
    'thaws the primary of %s before a health check restarts it, while `promote` is still running',
    async (fault) => {
      const arrange: Stage['arrange'] = (cluster) => (cluster.restartsFrozenAfterMs = 20_000);
      const base = { ...stageOf('moving', fault), arrange };
      const seen = await runCase(obstructed(base, { promote: { delayMs: 50_000 } }), 'none');
      expect([objections(seen), seen.isWhole]).toEqual([[], true]);
    },
  );
});

describe('after a kill whose `promote` failed throughout the run', () => {
  async function leavePrimaryDead() {
    const base = stageOf('moving', 'crash-primary');
    const unguarded = { ...base, hooks: { freeze: undefined }, overridden: ['way-back'] };
    const seen = await runCase(obstructed(unguarded, { promote: 'fails' }), 'none');
    expect(seen.exitCode).toBe(7);
    return { stage: base, seen };
  }

  test('`heal` promotes a replica, although the marker cannot be read', async () => {
    const { stage, seen } = await leavePrimaryDead();
    expect(await judge(stage, seen)).toEqual([]);
  });

  test('`heal` promotes none if another run has left its witness since', async () => {
    const { stage, seen } = await leavePrimaryDead();
    const { cluster } = stage.machine;
    for (const server of cluster.servers) cluster.write(server, 'fencepost-run-witness', 'other');
    const { exitCode } = await advanceUntil(healByJournal(stage, seen.file));
    expect([exitCode, cluster.shards[0]?.primary.name]).toEqual([7, 'r1']);
  });
});

/**
 * Each of the user's commands in turn fails, is late, and meets Ctrl-C; the seed chooses how. No more
 * servers go down than the plan said, and afterwards the cluster is whole or exit code 7 says why not.
 */
import { existsSync, mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import type { CommandPlan } from '../../../src/cli/runs/outage-text.ts';
import { shellQuote } from '../../../src/base/platform/terminal/escape.ts';
import { mailerOn } from '../../e2e/app/topology-apps.ts';
import { describeConcurrently } from '../../helpers/concurrent-suites.ts';
import { fencepost } from '../../helpers/fencepost.ts';
import {
  appFile,
  editedScenario,
  expectOn,
  payoutJob,
  startOn,
  stateOf,
  useStaging,
} from '../../helpers/live-runs.ts';
import type { Staging, StagingKind } from '../../helpers/staging.ts';
import { until } from '../../helpers/until.ts';
import { isFullSoak } from '../size.ts';

const sabotage = fileURLToPath(new URL('../../clusters/staging/sabotage', import.meta.url));
const disturbances = [
  ['fails-once', 'fails-after-acting'],
  ['keeps-failing'],
  ['is-slow', 'acts-after-exit'],
  ['meets-ctrl-c', 'is-followed-by-ctrl-c'],
];

/** In the usual size, each command meets one disturbance in `run` and another in `test`. */
const turns = isFullSoak ? 2 : disturbances.length;

interface Subject {
  readonly title: string;
  readonly kind: StagingKind;
  /** The commands of its first execution. A second execution follows. */
  readonly commands: number;
  readonly args: (staging: Staging) => string[];
}

const trialsOf = (fault: string, points: number) => [
  '--fault',
  fault,
  '--allow',
  fault,
  '--allow-writes',
  'lock',
  '--max-points',
  String(points),
  '--max-pairs',
  '0',
];
const subjects: readonly Subject[] = [
  {
    title: 'run, lose-primary',
    kind: 'moving',
    commands: 9,
    args: () => ['run', 'fence-survives-primary', '--allow', 'lose-primary'],
  },
  {
    title: 'test, lose-primary',
    kind: 'moving',
    commands: 9,
    args: (staging) => ['test', payoutJob(staging, 'fixed'), ...trialsOf('lose-primary', 1)],
  },
  {
    title: 'run, change-leader',
    kind: 'etcd',
    commands: 2,
    args: () => ['run', 'leader-changed', '--allow', 'change-leader'],
  },
  {
    title: 'test, lose-replica',
    kind: 'etcd',
    commands: 2,
    args: ({ folder }) => [
      'test',
      appFile(folder, mailerOn('etcd')),
      ...trialsOf('lose-replica', 2),
    ],
  },
];

/** @returns the servers that are down after each action */
function downAfter(actions: readonly string[]): string[][] {
  const down = new Set<string>();
  return actions.map((line) => {
    const [action = '', name = ''] = line.split(' ');
    if (['kill', 'freeze'].includes(action)) down.add(name);
    if (['start', 'thaw'].includes(action)) down.delete(name);
    return [...down];
  });
}

for (const { title, kind, commands, args } of subjects) {
  describeConcurrently(title, () => {
    const staging = useStaging(kind);
    let plan: CommandPlan;

    test('has a plan', async () => {
      const { stdout } = await expectOn(
        staging(),
        0,
        ...args(staging()),
        '--dry-run',
        '-o',
        'json',
      );
      plan = (JSON.parse(stdout) as { serverCommands: CommandPlan }).serverCommands;
      expect(plan.scripts[0]?.commands).toHaveLength(commands);
    });

    // Command 0 is the last check of the way back, before the freeze and thaw of a replica.
    const cases = disturbances.flatMap((modes, row) =>
      fc
        .sample(fc.constantFrom(...modes), commands + 1)
        .map((mode, index) => ({ mode, index }))
        // `run` and `test` share the driver, so they take turns at the pairs of a command and a disturbance.
        .filter(({ index }) => (row + index) % turns === (title.startsWith('run') ? 0 : 1)),
    );
    test.each(cases)('command $index $mode', async ({ mode, index }) => {
      const calls = mkdtempSync(join(staging().folder, 'calls-'));
      const freezeTrial = plan.checks.some(({ action }) => action === 'freeze') ? 2 : 0;
      const number = plan.checks.length + (index === 0 ? -freezeTrial : index);
      const actions = ['kill', 'start', 'freeze', 'thaw', 'promote'] as const;
      const wrapped = (command: string) =>
        `${sabotage} ${calls} ${number} ${mode} $PPID ${shellQuote(command)}`;
      staging().writeConfig({}, (name) =>
        Object.fromEntries(
          actions.map((action) => [action, wrapped(staging().command(action, name))]),
        ),
      );
      const ran = await startOn(staging(), ...args(staging())).result;
      const isWhole = await staging().isWhole();
      const down = downAfter(ran.actions);
      staging().writeConfig();
      // Only the operator can move the address once `promote` has failed for good.
      const [, successor] = /REPLICAOF NO ONE on (\w+)/.exec(String(ran.cluster?.safeSteps)) ?? [];
      if (successor !== undefined) await staging().act('promote', successor);
      const healed = await fencepost(['heal'], stateOf(staging()));
      await until('the cluster is whole', () => staging().isWhole(), 60_000);

      expect(existsSync(join(calls, String(number))), ran.output).toBe(true);
      expect(Math.max(...down.map(({ length }) => length))).toBeLessThanOrEqual(plan.mostDown);
      expect(ran.kills).toBeLessThanOrEqual(ran.code === 7 ? 1 : 2);
      expect(isWhole, ran.output).toBe(ran.code !== 7);
      for (const name of down.at(-1) ?? [])
        expect(ran.cluster?.problems.join()).toContain(`${name} is down`);
      expect(allowedCodes(mode, index, plan), ran.output).toContain(ran.code);
      expect(healed.code, healed.stdout).toBe(0);
    });
  });
}

function allowedCodes(mode: string, index: number, { scripts }: CommandPlan): number[] {
  if (mode.includes('ctrl-c')) return [130];
  if (!mode.includes('fail')) return [0, 3];
  if (index === 0) return [5];
  const [previous, own] = [index - 2, index - 1].map((at) => scripts[0]?.commands[at]?.action);
  // A server that was killed while it was frozen may have nothing left to thaw.
  const mayFail = mode === 'fails-once' && previous === 'kill' && own === 'thaw';
  return mode === 'fails-after-acting' || mayFail ? [0] : [3, 7];
}

describeConcurrently('Ctrl-C', () => {
  const staging = useStaging('moving');

  // Step 1 holds the replication, step 6 loses the primary, and step 15 ends the hold.
  test.each([1, 5, 6, 7, 15])('after step %i leaves the cluster whole', async (step) => {
    const calls = mkdtempSync(join(staging().folder, 'calls-'));
    const run = JSON.stringify([
      'sh',
      '-c',
      `${sabotage} ${calls} ${step} meets-ctrl-c $PPID true`,
    ]);
    const file = editedScenario(staging(), 'primary-lost-unreplicated', {
      'invariants:': `invariants:\n  - command: { name: interrupt, when: [during], run: ${run} }`,
    });
    const { kills } = await expectOn(staging(), 130, 'run', file, '--allow', 'lose-primary');
    expect(kills).toBe(step < 6 ? 0 : 1);
    expect(await staging().admin(['KEYS', '*'])).toBe('fencepost-chaos-until');
  });
});

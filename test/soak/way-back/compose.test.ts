/**
 * A seeded sample of the table of endings on Compose. The faults act on a private copy, so the canary
 * is in the team's own project, which runs from the same file. The copy must be gone afterwards.
 */
import { join } from 'node:path';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { compose, useEngine } from '../../helpers/compose-runs.ts';
import { composeFile } from '../../helpers/container-engine.ts';
import { program } from '../../helpers/fencepost.ts';
import { objections } from '../../helpers/way-back.ts';
import { lastLineOf, readEvents, signalEndings, stopAt } from './real-case.ts';

const { contents, docker, newFolder, spawn, startIn } = useEngine();
const patiently = { timeout: 90_000, interval: 300 };
const own = ['compose', '--file', composeFile('replicas')];
const onOwnPrimary = (...command: string[]) => docker('exec', 'locks', 'valkey-cli', ...command);

async function runCase(ending: keyof typeof signalEndings, point: number) {
  const folder = newFolder();
  const events = join(folder, 'events');
  const variables = [`EVENTS=${events}`, `POINT=${point}`, `ENDING=${signalEndings[ending]}`];
  const run = ['run', 'primary-lost-unreplicated', '--deadline', '77777s', ...compose('replicas')];
  const node = [process.execPath, '--import', stopAt, program];
  const ran = await spawn('env', '-C', folder, ...variables, ...node, ...run).ended;
  const last = ending === 'kill-9' ? await startIn(folder, 'heal').ended : ran;
  return { ...readEvents(events), code: last.code ?? -1, output: last.stderr + last.stdout };
}

test("no ending touches the team's own project, or leaves a container", async () => {
  await docker(...own, 'up', '--detach');
  await expect.poll(() => onOwnPrimary('SET', 'canary', 'alive'), patiently).toBe('OK');
  const before = {
    contents: await contents(),
    settings: await onOwnPrimary('CONFIG', 'GET', 'save'),
  };
  const { events, code, output } = await runCase('none', -1);
  expect([code, events], output).toEqual([0, expect.arrayContaining(['pause', 'kill'])]);
  const points = fc.sample(fc.nat(events.length - 1), 3);
  for (const [at, ending] of (['deadline', 'sigterm', 'kill-9'] as const).entries()) {
    const seen = await runCase(ending, points[at] ?? 0);
    const settings = await onOwnPrimary('CONFIG', 'GET', 'save');
    await expect.poll(contents, patiently).toEqual(before.contents);
    const found = objections({
      hasCanary: (await onOwnPrimary('GET', 'canary')) === 'alive',
      isWhole: (await onOwnPrimary('INFO', 'replication')).includes('state=online'),
      changedSettings: settings === before.settings ? [] : [settings],
      exitCode: seen.code,
      lastLine: lastLineOf(seen.output),
    });
    const expected = { deadline: 3, sigterm: 130, 'kill-9': 0 }[ending];
    expect([found, seen.code], seen.output).toEqual([[], expected]);
  }
  await docker(...own, 'down', '--volumes');
});

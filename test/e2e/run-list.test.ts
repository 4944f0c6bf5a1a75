import { expect, test } from 'vitest';
import { fencepost } from '../helpers/fencepost.ts';

async function namesIn(...args: string[]) {
  const { stdout } = await fencepost(['run', '--list', '-o', 'json', ...args]);
  return (JSON.parse(stdout) as { scenarios: { name: string }[] }).scenarios.map(
    ({ name }) => name,
  );
}

test('run --list has one line for each scenario, under its situation', async () => {
  const { stdout } = await fencepost(['run', '--list']);
  expect(stdout.match(/(?<=^ +)\S+/gm)?.sort()).toEqual((await namesIn()).sort());
  expect(stdout).not.toContain('Other faults');
});

test('run --list NAME has the requirements', async () => {
  expect((await fencepost(['run', '--list', 'replica-lost'])).stdout).toContain('lose-replica');
});

test('run without a scenario suggests core, whose seven scenarios exist', async () => {
  const { code, stderr } = await fencepost(['run', '--lab']);
  expect(code).toBe(2);
  expect(await namesIn(...(stderr.match(/(?<=fencepost run )\S+/g) ?? []))).toHaveLength(7);
});

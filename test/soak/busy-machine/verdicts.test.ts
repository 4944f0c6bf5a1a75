/** A busy machine may leave a test undecided, but causes neither a false alarm nor a false pass. */
import { spawn, type ChildProcess } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import pLimit from 'p-limit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { renewingClient, startTest } from '../../helpers/app-harness.ts';
import { isFullSoak } from '../size.ts';

let busyLoops: readonly ChildProcess[] = [];

beforeAll(() => {
  busyLoops = [1, 2, 3, 4].map(() => spawn('sh', ['-c', 'while :; do :; done']));
});
afterAll(() => {
  for (const loop of busyLoops) loop.kill();
});

const example = (path: string) =>
  fileURLToPath(new URL(`../../../scenarios/apps/${path}.yaml`, import.meta.url));
const keepsLock = 'never-releases throws-when-busy';

const twins = [
  [
    'a release before the commit',
    example('wallet-service/fixed'),
    example('wallet-service/faulty'),
  ],
  ['a lock that an error leaves', example('reminder-job/fixed'), example('reminder-job/faulty')],
  ['a waiter that misses the release', renewingClient(), renewingClient('subscribes-late')],
  [
    'a renewal that stops',
    renewingClient('renews-rarely'),
    renewingClient('renews-rarely renews-once'),
  ],
  [
    'an error that counts as a grant',
    renewingClient(keepsLock),
    renewingClient(`${keepsLock} open-after-error`),
  ],
] as const;

const programs = twins.flatMap(([bug, correct, faulty]) => [
  { name: `without ${bug}`, spec: correct, exitCode: 0 },
  { name: `with ${bug}`, spec: faulty, exitCode: 1 },
]);

const rounds = isFullSoak ? 3 : 1;

it('holds for each bug and its fix, with three tests at once', async ({ annotate }) => {
  const runs = Array.from({ length: rounds }, () => programs).flat();
  await pLimit(3).map(runs, async ({ name, spec, exitCode }) => {
    const { code, stdout, stderr } = await startTest(spec, '--max-pairs', '0', '--fail-fast').ended;
    if (code === 3) await annotate(`undecided ${name}: ${stdout}`);
    expect.soft([exitCode, 3], `${name}: ${stdout}${stderr}`).toContain(code);
  });
});

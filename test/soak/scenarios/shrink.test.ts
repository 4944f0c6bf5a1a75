/** Replays a failing run from its plan and shrinks it to the steps that cause the failure. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { fencepost } from '../../helpers/fencepost.ts';
import { useLab } from '../../helpers/servers.ts';

const scenario = `name: stale-write
title: A resource that takes what comes
version: 1
protocol: fenced
lock: { name: a/b, lease: 1s }
resource: { kind: orders, accept: any }
workers: [A, B]
steps:
  - A: acquire
  - A: { write: note }
  - A: { write: note, park: before-send } # leaves with a token that is old by then
  - wait: { lock: absent, within: 3x lease }
  - B: acquire
  - B: { write: note }
  - B: renew
  - A: go
  - B: release
invariants:
  - no-stale-write-accepted
`;
const server = useLab({ system: 'redis' });
let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'fencepost-shrink-'));
});
afterAll(() => {
  rmSync(folder, { recursive: true });
});

test('shrinks a failing plan to the six steps that cause the violation', async () => {
  const env = { XDG_STATE_HOME: join(folder, 'state') };
  const file = join(folder, 'stale.yaml');
  writeFileSync(file, scenario);
  const where = ['--target', server.target, '--out', folder];
  expect(await fencepost(['run', file, '--seed', '7', ...where], env)).toMatchObject({ code: 1 });
  const plan = join(folder, 'latest', 'plan.json');
  const ran = await fencepost(['run', '--plan', plan, '--shrink', ...where], env);
  expect(ran.code, ran.stderr).toBe(1);
  expect(ran.stderr).toMatch(/run \S+, seed 7$/m);
  expect(ran.stderr).toContain('6 of 9 steps violate no-stale-write-accepted');
  const left = join(folder, 'latest', 'shrunk.yaml');
  expect(readFileSync(left, 'utf8').match(/^ {2}- [AB]: .*$/gm)).toEqual([
    '  - A: acquire',
    '  - A: { write: note, park: before-send } # leaves with a token that is old by then',
    '  - B: acquire',
    '  - B: { write: note }',
    '  - A: go',
  ]);
  expect(await fencepost(['run', left, ...where], env)).toMatchObject({ code: 1 });
});

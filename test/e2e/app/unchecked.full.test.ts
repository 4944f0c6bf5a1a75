/** A test says what it could not check, and does not pass a named fault on the lock alone. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import { fencepost } from '../../helpers/fencepost.ts';
import { expectExit, fixture, mailer, scratchFolder } from '../../helpers/app-harness.ts';

const few = ['--max-points', '1', '--max-pairs', '1'];

test('a named fault under which no invariant checks the data is inconclusive', async () => {
  const spec = mailer('', { invariants: [{ serial: { name: 'same', under: ['overlap'] } }] });
  expect((await expectExit(3, spec, '--fault', 'pause', ...few)).codes).toEqual([
    'invariant-unchecked',
  ]);
});

test('a serial that has nothing to compare is announced before the trials', async () => {
  const spec = {
    version: 1,
    name: 'blind',
    app: { command: 'redis-cli -u "$DB_URL" SET balance 1', env: { DB_URL: '${db.url}' } },
    dependencies: { db: { type: 'redis' } },
    invariants: [{ serial: { name: 'same', ignore: ['balance'] } }],
  };
  const { problems, stderr } = await expectExit(3, spec, '--fault', 'overlap', ...few);
  expect(problems).toMatchObject([{ code: 'invariant-unchecked' }]);
  // The report goes to standard output.
  expect(stderr).toContain(problems[0]?.message);
});

test('without /proc, the last line names what was not checked', async () => {
  const folder = scratchFolder();
  const file = join(folder, 'app.yaml');
  writeFileSync(file, stringify(mailer('', { faults: ['overlap'] })));
  const { code, stdout, stderr } = await fencepost(
    ['test', file, '--lab', '--no-isolation', '--out', folder, ...few],
    {
      XDG_STATE_HOME: folder,
      NODE_OPTIONS: `--require ${fixture('without-proc.cjs')}`,
    },
  );
  expect(code, stderr + stdout).toBe(0);
  expect(stdout.trim().split('\n').at(-1)).toMatch(/not checked: .* without a proxy/);
});

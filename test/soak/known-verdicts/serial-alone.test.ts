/** `serial` as the only invariant of the programs that model public reports. */
import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { expectExit, fixture, mailer, pidLog, pointId, racer } from '../../helpers/app-harness.ts';
import { wallet } from '../../e2e/app/wallet.ts';
import { fewTrials } from '../size.ts';

const invariants = [{ serial: { name: 'same-as-serial' } }];

function withSerial(name: string, own: readonly object[] = invariants) {
  const file = fixture(`reports/${name}.yaml`);
  const spec = parse(
    readFileSync(file, 'utf8').replace('setup.sql', `${dirname(file)}/setup.sql`),
  ) as { app: object };
  return { ...spec, app: { ...spec.app, cwd: dirname(file) }, invariants: own };
}

it.each([
  ['release-before-commit', 'commit-after-release'],
  ['read-before-lock', 'read-before-acquire'],
  ['key-too-narrow', 'different-locks'],
])('finds the lost update of %s', async (name, code) => {
  const { findings } = await expectExit(
    1,
    withSerial(`${name}/faulty`),
    '--fault',
    'overlap',
    '--fail-fast',
  );
  expect(findings).toMatchObject([{ invariant: 'same-as-serial', cause: { code } }]);
  expect(findings[0]?.differences?.map(({ table, run }) => [table, run])).toEqual([
    ['account', 'serial'],
    ['account', 'concurrent'],
  ]);
});

it.each([
  'release-before-commit/plain-fixed',
  'read-before-lock/plain-fixed',
  'get-then-set/fixed',
  'lock-order/fixed',
  'shared-owner-token/fixed',
  'fail-open/fixed',
])('passes %s', async (name) => {
  const { verdicts } = await expectExit(0, withSerial(name), '--fault', 'overlap', ...fewTrials);
  expect(verdicts[0]).toMatchObject({ invariant: 'same-as-serial', verdict: 'held' });
});

it('passes a program with a fencing token once the file lists it and its counter', async () => {
  const listed = [{ serial: { name: 'same-as-serial', ignore: ['account.fence', 'fence'] } }];
  await expectExit(
    0,
    withSerial('key-too-narrow/fixed', listed),
    '--fault',
    'overlap',
    ...fewTrials,
  );
});

it('finds a repeated HTTP write, unless it has an idempotency key', async () => {
  const { findings } = await expectExit(
    1,
    racer('stale-read', { invariants }),
    '--fault',
    'overlap',
  );
  expect(findings[0]?.differences).toMatchObject([
    { on: 'mail', table: 'POST /send', run: 'concurrent' },
  ]);
  await expectExit(0, racer('stale-read key', { invariants }), '--fault', 'overlap');
});

it('is inconclusive if it ignores everything that the program changes', async () => {
  const blind = [{ serial: { name: 'same-as-serial', ignore: ['/send', 'sent'] } }];
  const { codes } = await expectExit(
    3,
    racer('stale-read', { invariants: blind }),
    '--fault',
    'overlap',
  );
  expect(codes).toEqual(['invariant-unchecked']);
});

it('is inconclusive if a later serial run shows that all the compared data varies', async () => {
  const spec = (env: object) => mailer('', { invariants, env });
  const listed = pidLog();
  await expectExit(0, spec({ PID_FILE: listed.file }), '--fault', 'overlap', '--list');
  const STEADY_STARTS = readFileSync(listed.file, 'utf8').trim().split('\n').length;
  const drifting = spec({ PID_FILE: pidLog().file, STEADY_STARTS });
  const { codes } = await expectExit(3, drifting, '--fault', 'overlap');
  expect(codes).toEqual(['invariant-unchecked']);
});

it('finds a lost write, also if its instance then throws at its late release', async () => {
  const invariants = [{ serial: { name: 'same-as-serial', under: ['pause'] } }];
  const spec = (variants: string) =>
    mailer(`sells no-mail ${variants}`, { invariants, dependencies: {}, env: { MAIL_URL: '' } });
  const trial = `pause:${pointId('SET sold')}`;
  await expectExit(1, spec(''), '--only', trial);
  const { findings } = await expectExit(1, spec('throws-if-lost'), '--only', trial);
  expect(findings).toMatchObject([{ cause: { code: 'write-after-lease' } }]);
});

it('does not pass a service that fails without any fault', async () => {
  const { codes } = await expectExit(
    3,
    wallet('answers-500').spec,
    '--max-points',
    '1',
    '--max-pairs',
    '0',
  );
  expect(codes).toEqual(['program-crashed']);
});

it('does not excuse a lost update by a status that every request gets', async () => {
  const { spec } = wallet('unchecked answers-401', {
    invariants: [
      { serial: { name: 'same-as-serial', under: ['pause'], ignore: ['entry', '/send'] } },
    ],
  });
  await expectExit(1, spec, '--fault', 'pause', '--max-pairs', '0');
});

it('does not count a timeout on the held request as an overlap', async () => {
  const env = { LOCK_URL: '${jobs.url}', MAIL_URL: '${mail.url}' };
  const app = { command: [process.execPath, fixture('impatient.js')], env };
  const dependencies = { jobs: { type: 'redis' }, mail: { type: 'http' } };
  // The job drops its work after a timeout. This is the line that the violation prints.
  const serial = { name: 'same-as-serial', ignore: ['POST /begin'] };
  const spec = { version: 1, name: 'impatient', app, dependencies, invariants: [{ serial }] };
  const ids = [pointId('POST /begin', 'mail'), pointId('GET job', 'jobs')].map(
    (id) => `overlap:${id}`,
  );
  const { trials, findings, codes } = await expectExit(3, spec, '--only', ids.join());
  expect([findings, codes]).toEqual([[], ['not-as-planned']]);
  expect(trials.map(({ outcome }) => outcome)).toEqual(['passed', 'inconclusive']);
});

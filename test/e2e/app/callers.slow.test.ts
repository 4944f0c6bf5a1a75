/** Logins, a second caller and `operations`, on a real shop. The other variants are in soak. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { allSavedText, expectExit, scratchFolder } from '../../helpers/app-harness.ts';
import { login, passwords, secondCustomer, shop } from './shop.ts';

it('logs in once, finds the pair that races, and shows no secret', async () => {
  const logins = join(scratchFolder(), 'logins');
  const app = { ...login, ...secondCustomer, env: { LOGIN_FILE: logins } };
  const operations = { buy: 'POST /buy', account: 'GET /account' };
  const spec = shop('racy-stock logs', { ...app, operations });
  const report = await expectExit(1, spec, '--max-pairs', '0');
  expect(report.operations?.filter(({ outcome }) => outcome !== 'no-conflict')).toEqual([
    { A: 'buy', B: 'buy', outcome: 'passed', conflicts: ['cart', 'stock'] },
    { A: 'buy', B: 'b.buy', outcome: 'violated', conflicts: ['cart', 'stock'] },
  ]);
  expect(report.findings.map(({ trial }) => trial.split('@')[1])).toEqual(['buy/b.buy']);
  expect(readFileSync(logins, 'utf8').match(/[a-z]+/g)).toEqual(['anna', 'bert']);
  const output = allSavedText(report.out) + report.stdout + report.stderr;
  expect(output).toContain('POST /buy csrf=***; session=***');
  for (const secret of [passwords.anna, 'tulip%26', passwords.bert])
    expect(output).not.toContain(secret);
});

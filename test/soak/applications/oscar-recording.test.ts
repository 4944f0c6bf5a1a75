/** docs/guides/web-shop.md: from a checkout of Oscar in Chromium to its two races, and a fix. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import type { AppReport } from '../../../src/chaos/model/app-report.ts';
import { shellQuote } from '../../../src/base/platform/terminal/escape.ts';
import { listenOnLoopback } from '../../../src/chaos/proxy/listen.ts';
import { scratchFolder } from '../../helpers/app-harness.ts';
import { inShell } from '../../helpers/fencepost.ts';
import { useLab } from '../../helpers/servers.ts';
import { password, recordCheckout } from '../../programs/applications/oscar-checkout.ts';
import { installApplication, sourceOf } from '../../programs/applications/catalog.ts';
import { blocksOf, sectionOf } from '../../helpers/documents.ts';

const postgres = useLab({ system: 'postgres' });
const server = ['gunicorn', '--threads', '4', 'shop.wsgi', '-b'];

/** Leaves `seed.sql` and `checkout.har` in the folder. The dump saves three more migrations. */
async function record(cwd: string, PATH: string) {
  const env = { ...process.env, PATH, DATABASE_URL: postgres.target };
  const setup = `python manage.py migrate && python seed_accounts.py && pg_dump -O -f seed.sql "$DATABASE_URL"`;
  await promisify(execFile)('sh', ['-c', setup], { cwd, env });
  const listener = await listenOnLoopback(createServer());
  await listener.close();
  const address = `127.0.0.1:${listener.endpoint.port}`;
  const shop = spawn('env', [...server, address], { cwd, env, stdio: 'ignore' });
  const ended = once(shop, 'exit');
  try {
    const isUp = async () => (await fetch(`http://${address}/accounts/login/`)).ok;
    await expect.poll(isUp, { timeout: 60_000 }).toBe(true);
    await recordCheckout(`http://${address}`, join(cwd, 'checkout.har'));
  } finally {
    shop.kill();
    await ended;
  }
}

function applyFix(source: string, folder: string) {
  // The working directory precedes the installed package.
  const installed = join(source, 'venv/lib');
  const packages = join(installed, readdirSync(installed)[0] ?? '', 'site-packages');
  cpSync(join(packages, 'oscar'), join(folder, 'oscar'), { recursive: true });
  const session = join(folder, 'oscar/apps/checkout/session.py');
  const fix = blocksOf(sectionOf('docs/guides/web-shop.md', '6. Fix it'))[0]?.lines.join('\n');
  writeFileSync(
    session,
    readFileSync(session, 'utf8').replace(/^ +messages_list = \[\]/m, `${fix}\n$&`),
  );
}

it('finds the double submission, and with a second customer the oversale', async ({ annotate }) => {
  const installation = await installApplication('oscar');
  const { PATH } = installation.env;
  const folder = scratchFolder();
  cpSync(sourceOf('oscar'), folder, { recursive: true, filter: (path) => !path.endsWith('.yaml') });
  await record(folder, PATH);
  const env = { PATH, XDG_STATE_HOME: scratchFolder() };
  const run = async (line: string, exitCode: number) => {
    const startedMs = performance.now();
    const { code, stdout, stderr } = await inShell(`cd ${shellQuote(folder)} && ${line}`, env);
    await annotate(`${Math.round((performance.now() - startedMs) / 1000)} s: ${line}`);
    expect(code, stderr + stdout).toBe(exitCode);
    expect(stdout + stderr).not.toContain('tulip');
    return stdout;
  };
  const test = async (options: string, exitCode = 1) =>
    JSON.parse(
      await run(`TEST_PASSWORD='${password}' fencepost test --lab ${options} -o json`, exitCode),
    ) as AppReport;

  await run(
    `fencepost test init --detect --setup seed.sql --har checkout.har -- ${server.join(' ')} 127.0.0.1:8000`,
    0,
  );
  const file = join(folder, 'fencepost.app.yaml');
  const text = readFileSync(file, 'utf8');
  const secrets = readFileSync(join(folder, 'checkout.har'), 'utf8').match(
    /(?<=(?:sessionid|csrftoken|csrfmiddlewaretoken)=)\w+/g,
  );
  expect(secrets?.length).toBeGreaterThan(3);
  for (const secret of ['tulip', ...(secrets ?? [])]) expect(text).not.toContain(secret);
  expect(text).toMatch(/trigger:\s+http: POST \/checkout\/preview\//);
  const doubleClick = await test('--fail-fast');
  expect(doubleClick.findings[0]?.detail).toContain('1 extra row in order_shippingaddress');

  writeFileSync(file, text.replace(/# b: .*/, 'b: { vars: { user: bert@example.com } }'));
  // With --fail-fast, the test would end at the double submission again.
  const oversale = await test(`--only ${doubleClick.findings[0]?.trial}@trigger/b.trigger`);
  expect(oversale.findings[0]?.operations).toEqual({ A: 'trigger', B: 'b.trigger' });
  // A serial run refuses the second customer.
  expect(oversale.findings[0]?.detail).toMatch(/1 extra row in order_order,.* partner_stockrecord/);
  const places = oversale.findings[0]?.steps.flatMap(({ frames }) => frames?.[0] ?? []);
  expect(places).toContainEqual(
    expect.objectContaining({ file: 'oscar/apps/partner/abstract_models.py', line: 208 }),
  );

  applyFix(installation.folder, folder);
  await test(`--only ${oversale.findings[0]?.trial}`, 0);
});

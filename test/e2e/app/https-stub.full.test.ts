/** A call to an HTTPS address in the program's code reaches a stub. */
import { expect, it } from 'vitest';
import { expectExit } from '../../helpers/app-harness.ts';

const charging = (script: string) => ({
  version: 1,
  name: 'charge',
  app: { command: [process.execPath, '-e', script] },
  dependencies: { api: { type: 'http', at: 'https://api.example.com' } },
});

it('finds the charge that a retry repeats after a lost reply', async () => {
  const script = `const charge = () => fetch('https://api.example.com/charges', { method: 'POST' });
    charge().catch(charge)`;
  const invariants = [
    { 'at-most-once': { name: 'one-charge', on: 'api', request: 'POST /charges' } },
  ];
  const spec = { ...charging(script), invariants };
  const { findings } = await expectExit(1, spec, '--fault', 'lose-reply', '--fail-fast');
  expect(findings).toMatchObject([{ invariant: 'one-charge' }]);
});

it('is inconclusive if the program refuses the certificate and goes on', async () => {
  const curl = 'curl -d x --cacert own.pem --capath /nowhere https://api.example.com/charges';
  const own = "fs.writeFileSync('own.pem', tls.rootCertificates[0])";
  const script = `${own}; child_process.spawnSync('${curl}', { shell: true })`;
  const { problems } = await expectExit(3, charging(script), '--fault', 'overlap');
  expect(problems).toMatchObject([{ code: 'undecodable-traffic' }]);
});

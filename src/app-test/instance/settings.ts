/** The command, environment and templates that apply to one instance. */
import { triggerOf } from '../file/actions.ts';
import { chmodSync } from 'node:fs';
import { resolve } from 'node:path';
import type { InstanceName } from '../../chaos/model/app-report.ts';
import { proxyAuthority } from '../../chaos/proxy/certificate.ts';
import { writeRunFile } from '../../chaos/store/run-folder.ts';
import type { Testbed } from '../testbed/testbed.ts';

const caFileName = 'proxy-ca.pem';

/** Applies `app.b`, and provides the proxies' CA certificate to a program that uses TLS. */
export async function instanceTestbed(shared: Testbed, name: InstanceName): Promise<Testbed> {
  const { file, env, variables, folder } = shared;
  const own = name === 'B' ? file.app.b : undefined;
  const app = {
    ...file.app,
    command: own?.command ?? file.app.command,
    env: { ...file.app.env, ...own?.env },
    trigger: triggerOf(file.app, name),
  };
  const testbed = { ...shared, file: { ...file, app } };
  if (!/caFile|sslmode(?!\W+disable)/i.test(JSON.stringify(app)) && env['PGSSLMODE'] === undefined)
    return testbed;
  writeRunFile(folder, caFileName, (await proxyAuthority()).ca);
  const caFile = resolve(folder, caFileName);
  // It is no secret, and a container with another user may mount it.
  chmodSync(caFile, 0o644);
  return {
    ...testbed,
    // Unlike libpq, node-postgres verifies the certificate under sslmode=require.
    env: { NODE_EXTRA_CA_CERTS: caFile, ...env },
    variables: { ...variables, caFile },
  };
}

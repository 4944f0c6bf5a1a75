import { spawn } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { unprivilegedAccount } from '../../../../src/chaos/lab/unprivileged.ts';
import { silentServer } from '../../../helpers/tcp.ts';
import { until } from '../../../helpers/until.ts';

/** Starts PgBouncer for one test, by default in transaction mode with one server session. Returns its URL. */
export async function startPooler(
  url: string,
  settings = '',
  onEnd: (stop: () => void) => void = onTestFinished,
) {
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-pooler-'));
  const [file, placeholder] = [join(folder, 'pgbouncer.ini'), await silentServer()];
  const { port, password } = new URL(url);
  writeFileSync(
    file,
    `[databases]\npostgres = host=127.0.0.1 port=${port} user=postgres${password && ` password='${decodeURIComponent(password)}'`}\n[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = ${placeholder.port}\nunix_socket_dir =\nauth_type = any\npool_mode = transaction\ndefault_pool_size = 1\n${settings}\n`,
  );
  for (const path of [folder, file]) chmodSync(path, 0o755);
  const account = await unprivilegedAccount();
  await placeholder.stop();
  const child = spawn('/usr/sbin/pgbouncer', [file], { ...account, cwd: folder });
  onEnd(() => {
    child.kill('SIGKILL');
    rmSync(folder, { recursive: true });
  });
  let log = '';
  child.stderr.on('data', (text: Buffer) => (log += text.toString()));
  await until('PgBouncer listens', () => log.includes('process up'));
  return url.replace(/:\d+\//, `:${placeholder.port}/`);
}

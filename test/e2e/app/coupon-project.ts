/** Projects for `init --detect`, whose `.env` names servers that must stay untouched. */
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { createServer } from 'node:net';
import { listenOnLoopback } from '../../../src/chaos/proxy/listen.ts';
import { shellQuote } from '../../../src/base/platform/terminal/escape.ts';
import { inShell, program } from '../../helpers/fencepost.ts';
import { onCommand } from '../../helpers/terminal.ts';
import { fixture, scratchFolder } from '../../helpers/app-harness.ts';

export const apiKey = 'k-7a02be10c4d14f6b';

/** Stands for a server of the user's, and counts the connections to it. */
export async function ownServer() {
  const seen = { connections: 0 };
  const server = createServer((socket) => {
    seen.connections += 1;
    socket.on('error', () => undefined).resume();
  });
  const listener = await listenOnLoopback(server);
  onTestFinished(() => listener.close());
  return { seen, address: `127.0.0.1:${listener.endpoint.port}` };
}

export function project(files: Readonly<Record<string, string>>, example?: string) {
  const folder = scratchFolder();
  if (example !== undefined) cpSync(fixture(example), folder, { recursive: true });
  symlinkSync(
    fileURLToPath(new URL('../../../node_modules', import.meta.url)),
    join(folder, 'node_modules'),
  );
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const env = { XDG_STATE_HOME: join(folder, '.state'), TMPDIR: scratchFolder() };
  const text = () => readFileSync(join(folder, 'fencepost.app.yaml'), 'utf8');
  const cd = `cd ${shellQuote(folder)} &&`;
  return {
    folder,
    text,
    file: () => parse(text()) as unknown,
    run: (line: string) => inShell(`${cd} ${line}`, env),
    onTerminal: (args: string) =>
      onCommand(`${cd} ${process.execPath} ${shellQuote(program)} ${args}`, env),
  };
}

export function couponProject(databaseUrl: string, otherAddress: string) {
  const dotEnv = `DATABASE_URL=${databaseUrl}
REDIS_URL=redis://${otherAddress}
MAIL_URL=http://${otherAddress}
CRM_URL=http://${otherAddress}
API_KEY=${apiKey}
`;
  return project({ '.env': dotEnv }, 'coupon-service');
}

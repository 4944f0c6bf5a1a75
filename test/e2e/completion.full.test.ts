/** Tab completion in real shells must quote special characters in lock names. */
import { chmod, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { rawRedis } from '../contract/systems/redis/redis-seeder.ts';
import { useLab } from '../helpers/servers.ts';
import { onCommand } from '../helpers/terminal.ts';
import { until } from '../helpers/until.ts';

const lab = useLab({ system: 'redis' });
const program = fileURLToPath(new URL('../../bin/fencepost.js', import.meta.url));
const name = 'lock:a b$c';
let folder = '';

beforeAll(async () => {
  const raw = rawRedis(lab.target);
  await raw.set(name, '9f31c0aa55e2417d8b3c7e10d2f4a6b8');
  await raw.quit();
  folder = await mkdtemp(join(tmpdir(), 'fencepost-tab-'));
  const shim = join(folder, 'fencepost');
  await writeFile(shim, `#!/bin/sh\nexec "${process.execPath}" "${program}" "$@"\n`);
  await chmod(shim, 0o755);
  await writeFile(
    join(folder, 'config.yaml'),
    `version: 1\ncontexts: { jobs: { target: "${lab.target}" } }\n`,
  );
});
afterAll(() => rm(folder, { recursive: true, force: true }));

const shells = [
  { shell: 'bash', start: 'bash --norc -i', load: 'source <(fencepost completion bash)' },
  {
    shell: 'zsh',
    start: 'zsh -f -i',
    load: 'autoload -U compinit; compinit -u -D; source <(fencepost completion zsh)',
  },
  { shell: 'fish', start: 'fish --no-config -i', load: 'fencepost completion fish | source' },
];

for (const { shell, start, load } of shells) {
  test(`Tab in ${shell} completes a command, a context and a lock`, async () => {
    const file = join(folder, `shown-by-${shell}`);
    const env = {
      HOME: folder,
      PATH: `${folder}:${process.env.PATH ?? ''}`,
      FENCEPOST_CONFIG: join(folder, 'config.yaml'),
    };
    const session = onCommand(start, env, { columns: 100, rows: 30 });
    session.type(`${load}\r`);
    // The shell buffers input that is typed during completion.
    session.type(`fencepost sho\t--context jo\tlock\t-o name > ${file}\r`);
    const shown = (): Promise<string> => readFile(file, 'utf8').catch(() => '');
    await until(`${shell} has run it`, async () => (await shown()) !== '', 60_000);
    expect(await shown()).toBe(`${name}\n`);
    session.type('exit\r');
    await session.ended();
  });
}

import { mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { treeFolder } from '../../../../src/chaos/lab/programs.ts';
import { withMovableClocks } from '../../../../src/chaos/lab/server-clock.ts';
import { withServerClock } from '../../../../src/scenario-run/work/lab-database.ts';

function privateFolder() {
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-clock-'));
  onTestFinished(() => {
    rmSync(folder, { recursive: true });
  });
  return folder;
}

describe.runIf(process.platform === 'linux')("the lab's clock", () => {
  it('is a library that a server of another user can read', async () => {
    const [folder, env] = [privateFolder(), { XDG_CACHE_HOME: privateFolder() }];
    const cached = join(treeFolder(env, 'libfaketime'), 'usr/lib/faketime/libfaketimeMT.so.1');
    mkdirSync(dirname(cached), { recursive: true });
    writeFileSync(cached, '', { mode: 0o600 });
    const server = { logFile: join(folder, 'db/log'), env: {}, account: { uid: 1, gid: 1 } };
    const topologies = { db: { plan: () => Promise.resolve({ servers: [server] }) } };
    const options = { env, platform: 'linux', report: () => undefined } as const;

    const recipe = await withMovableClocks({ id: 'db', topologies } as never, options);
    const plan = await recipe.topologies['db']?.plan({ folder } as never);

    const library = plan?.servers[0]?.env['LD_PRELOAD'] ?? '';
    expect(dirname(library)).toBe(folder);
    expect([folder, library].map((path) => statSync(path).mode & 0o007)).toEqual([0o1, 0o5]);
  });

  it('is reported at once if the server does not follow it', async () => {
    const folder = privateFolder();
    const complaint = "ERROR: ld.so: object 'x.so' from LD_PRELOAD cannot be preloaded: ignored.";
    writeFileSync(join(folder, 'log'), `${complaint}\nLOG: ready\n`);
    writeFileSync(join(folder, 'clock'), '+0');
    const notes: string[] = [];

    const database = await withServerClock(
      { query: () => Promise.resolve([{ seconds: Date.now() / 1000 }]) } as never,
      { labClock: { epochQuery: '' } } as never,
      { servers: [{ logFile: join(folder, 'log') }] } as never,
      (note) => notes.push(note),
    );

    expect(database.setClockAhead).toBeUndefined();
    expect(notes).toEqual([expect.stringContaining(complaint)]);
    expect(notes[0]).toContain(database.clockRemedy ?? 'a remedy');
  });
});

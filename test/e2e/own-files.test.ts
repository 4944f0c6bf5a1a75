/** A command deletes or replaces a file only if it has a mark of fencepost. */
import { spawnSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { makeRunFolder, pointLatest } from '../../src/chaos/store/run-folder.ts';
import { noteStarter } from '../../src/chaos/lab/leftovers.ts';
import { scratchFolder } from '../helpers/app-harness.ts';
import { fencepost, startFencepost } from '../helpers/fencepost.ts';

test('heal removes the folder of a killed lab, and no other with such a name', async () => {
  const temporary = scratchFolder();
  const folderOf = (suffix: string, note?: string) => {
    const folder = join(temporary, `fencepost-lab-${suffix}`);
    mkdirSync(folder);
    writeFileSync(join(folder, 'notes.txt'), 'mine');
    if (note !== undefined) writeFileSync(join(folder, 'starter.json'), note);
    utimesSync(folder, new Date(0), new Date(0));
    return folder;
  };
  const killed = folderOf('Ab12Cd');
  const starter = { pid: spawnSync(process.execPath, ['-e', '']).pid, startTime: '1' };
  noteStarter(killed, starter, join(temporary, 'no-record.json'));
  const note = readFileSync(join(killed, 'starter.json'), 'utf8');
  const releasedNote = JSON.stringify({ ...(JSON.parse(note) as object), folder: undefined });
  const removed = [killed, folderOf('Ef34Gh', releasedNote)];
  const kept = [
    folderOf('results'),
    folderOf('Ij56Kl'),
    folderOf('backup', note),
    folderOf('saved-logs', releasedNote),
    folderOf('Mn78Op', '{"starter":"me"}'),
  ];
  const env = { TMPDIR: temporary, XDG_STATE_HOME: join(temporary, 'state') };
  const { code, stderr } = await startFencepost(['heal'], env).ended;
  expect(code, stderr).toBe(0);
  expect([...removed, ...kept].filter((folder) => existsSync(folder))).toEqual(kept);
});

describe('"latest"', () => {
  const [earlier, later] = ['20270101-000000-0001', '20270101-000000-0002'];
  const place = () => {
    const out = scratchFolder();
    return { out, latest: join(out, 'latest'), run: makeRunFolder(out, later) };
  };

  test.each(['marked', 'deleted', 'from a version without marks'])(
    'is moved from a run that is %s',
    (state) => {
      const { out, latest, run } = place();
      const first = makeRunFolder(out, earlier);
      pointLatest(first);
      if (state !== 'marked') rmSync(first, { recursive: true });
      if (state.startsWith('from')) {
        mkdirSync(first);
        writeFileSync(join(first, 'run.json'), JSON.stringify({ runId: earlier }));
      }
      expect(pointLatest(run)).toBe(true);
      expect(readlinkSync(latest)).toBe(basename(run));
    },
  );

  test('stays if it is a file', () => {
    const { latest, run } = place();
    writeFileSync(latest, 'v3.2.1');
    expect(pointLatest(run)).toBe(false);
    expect(readFileSync(latest, 'utf8')).toBe('v3.2.1');
  });

  test.each(['v3.2.1', earlier])("stays if it is a link to the user's folder %s", (name) => {
    const { out, latest, run } = place();
    mkdirSync(join(out, name));
    symlinkSync(name, latest);
    expect(pointLatest(run)).toBe(false);
    expect(readlinkSync(latest)).toBe(name);
  });
});

test.each(['checklist.html', 'audit.json'])("--collect keeps the user's own %s", async (name) => {
  const runs = scratchFolder();
  const file = join(runs, 'checklist.yaml');
  writeFileSync(file, 'version: 1\nservice: pay\nlock: { system: redis }\npoints: {}\n');
  writeFileSync(join(runs, name), 'mine');
  const ran = await fencepost(['checklist', file, '--collect', '--lab', '--runs', runs]);
  expect([ran.code, ran.stderr]).toEqual([2, expect.stringContaining(name)]);
  expect(readFileSync(join(runs, name), 'utf8')).toBe('mine');
});

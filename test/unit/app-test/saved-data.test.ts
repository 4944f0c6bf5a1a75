/** When the data of `prepare` is reused. The server is a folder with one file. */
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { afterEach, expect, it, vi } from 'vitest';
import type { ServersRequest, Preparation } from '../../../src/app-test/testbed/servers.ts';
import { SavedData } from '../../../src/app-test/testbed/saved-data.ts';
import { parseAppFile } from '../../../src/app-test/file/read.ts';
import { DataStore } from '../../../src/chaos/lab/data-store.ts';
import type { Lab } from '../../../src/chaos/lab/lab.ts';
import { appSystems } from '../../../src/systems/registry.ts';
import { scratchFolder } from '../../helpers/app-harness.ts';

const systems = await appSystems();
const hourMs = 3_600_000;
const withoutInputs = `version: 1
name: shop
app: { command: serve, env: { MODE: a, TOKEN: '\${env.lower}' }, env_file: .env }
dependencies: { db: { type: postgres } }
prepare: [schema.sql, sh seed.sh]
`;
const withInputs = `${withoutInputs}prepareInputs: ['*/migrations']\n`;

afterEach(() => {
  vi.useRealTimers();
});

function fakeLab(state: { settings: string }) {
  const dataDir = scratchFolder();
  const lab = {
    spec: { system: 'postgres' },
    servers: [{ name: 'one', dataDir }],
    hasPortableData: true,
    uncopiedState: () => Promise.resolve([{ settings: state.settings }]),
    whileStopped: (work: () => Promise<void>) => work(),
  } as unknown as Lab;
  return { lab, rows: join(dataDir, 'rows') };
}

function shop(text = withInputs) {
  const [folder, cache] = [scratchFolder(), scratchFolder()];
  const write = (path: string, content = 'changed') => {
    fs.mkdirSync(dirname(join(folder, path)), { recursive: true });
    fs.writeFileSync(join(folder, path), content);
    return path;
  };
  for (const path of ['schema.sql', 'seed.sh', 'cart/migrations/1.py', '.env'])
    write(path, '# $SEED');
  const env: Record<string, string> = { XDG_CACHE_HOME: cache, lower: 'hunter22' };
  const state = {
    text,
    env,
    version: '15',
    settings: '',
    rows: 'rows',
    runs: 0,
    onRun: (): unknown => undefined,
  };
  const ownPaths = [join(folder, 'app.yaml')];
  const program = {
    name: 'postgres',
    find: () => ({ file: 'postgres' }),
    version: () => Promise.resolve(state.version),
  };
  const recipe = { programs: [program], topologies: { postgres: { members: [1] } } };
  const request = (isDetection = false) =>
    ({
      isDetection,
      file: parseAppFile(state.text, join(folder, 'app.yaml'), { env, systems }),
      env,
      labRecipe: () => Promise.resolve(recipe),
      onProgress: () => undefined,
    }) as unknown as ServersRequest;
  const prepare = async (saved: SavedData, isDetection: boolean) => {
    const { lab, rows } = fakeLab(state);
    const run = () => {
      state.runs += 1;
      fs.mkdirSync(dirname(rows), { recursive: true });
      fs.writeFileSync(rows, state.rows);
      state.onRun();
      return Promise.resolve();
    };
    const services = new Map([['mail', { endpoint: { host: '127.0.0.1', port: 4567 } }]]);
    const erase = () => Promise.resolve();
    const preparation = { request: request(isDetection), labs: [lab], services, run, erase };
    await saved.prepare(preparation as unknown as Preparation);
    expect(fs.readFileSync(rows, 'utf8')).toBe(state.rows);
  };
  /** One command. Only a plain test has one set of servers. With `parallel`, it chooses a second one later. */
  const command = async (kind: 'detection' | 'test' | 'parallel' = 'test', options = {}) => {
    const isDetection = kind === 'detection';
    const saved = new SavedData({ env, ownPaths, minStepsMs: 0, ...options });
    const before = state.runs;
    await prepare(saved, isDetection);
    if (kind !== 'test') await prepare(saved, isDetection);
    if (isDetection) await saved.handOver(request);
    saved.close();
    return { runs: state.runs - before, said: [...saved.reuseNotes, ...saved.speedHints].join() };
  };
  const root = join(cache, 'fencepost/prepared');
  const savedPaths = () =>
    fs.readdirSync(root, { recursive: true, encoding: 'utf8' }).map((one) => join(root, one));
  const damage = (name: string) => {
    const path = savedPaths().find((one) => one.endsWith(name)) ?? '';
    fs.writeFileSync(path, '{');
    return path;
  };
  const edit = (from: string, to: string) => (state.text = state.text.replace(from, to));
  return { folder, state, write, edit, command, savedPaths, damage, request };
}

type Change = (project: ReturnType<typeof shop>) => unknown;
const after = (ms: number) => () => vi.setSystemTime(Date.now() + ms);

it.each<[string, Change]>([
  ['an input', ({ write }) => write('cart/migrations/1.py')],
  ['the set of inputs', ({ write }) => write('blog/migrations/1.py')],
  ['an SQL file', ({ write }) => write('schema.sql')],
  ['a script', ({ write }) => write('seed.sh')],
  ['.env', ({ write }) => write('.env', 'A=1')],
  ['a step', ({ edit }) => edit('seed.sh', 'seed.sh more')],
  ['app.env', ({ edit }) => edit('MODE: a', 'MODE: b')],
  ['a dependency', ({ edit }) => edit('db:', 'mail: { type: http }, db:')],
  ['a variable that an input names', ({ state }) => (state.env['SEED'] = 'voucher')],
  ['a variable that the file names', ({ state }) => (state.env['lower'] = 'other')],
  ['the version of the server', ({ state }) => (state.version = '16')],
  ['the day', after(25 * hourMs)],
  ['the copy', ({ damage }) => damage('.tar')],
  ['the manifest', ({ damage }) => damage('manifest.json')],
])('the steps run again after a change of %s', async (_, change) => {
  const project = shop();
  await project.command();
  change(project);
  expect((await project.command()).runs).toBe(1);
  expect((await project.command()).runs).toBe(0);
});

it('other changes keep the data, and the report names its inputs and the flag', async () => {
  const { command, write, edit, state } = shop();
  expect(await command('parallel')).toEqual({ runs: 1, said: '' });
  write('views.py');
  write('cart/migrations/1.py', '# $SEED');
  write('cart/migrations/__pycache__/1.pyc');
  edit('name: shop', 'name: other');
  state.env['WINDOWID'] = '7';
  expect((await command()).said).toMatch(/saved at 20.*: \*\/migrations\. .*--refresh-data/);
  expect(await command('parallel', { refresh: true })).toEqual({ runs: 1, said: '' });
});

it('only the owner can read the copy, which has no variable', async () => {
  const { command, savedPaths } = shop();
  await command();
  for (const path of savedPaths()) {
    expect(fs.statSync(path).mode & 0o077).toBe(0);
    if (path.endsWith('.json')) expect(fs.readFileSync(path, 'utf8')).not.toContain('hunter22');
  }
});

it('a test gets the data of a detection', async () => {
  const { command } = shop();
  expect((await command('detection')).runs).toBe(1);
  expect((await command()).runs).toBe(0);
});

it('without inputs, each command runs the steps once, and nothing remains', async () => {
  const { command, savedPaths } = shop(withoutInputs);
  for (const kind of ['detection', 'parallel', 'test', 'test'] as const)
    expect(await command(kind)).toEqual({ runs: 1, said: '' });
  expect(savedPaths()).toEqual([]);
});

it('a file that the steps wrote must still be there', async () => {
  const { command, write, state, folder } = shop();
  state.onRun = () => write('token.txt');
  await command();
  expect((await command()).runs).toBe(0);
  fs.rmSync(join(folder, 'token.txt'));
  expect((await command()).said).toContain('ran again, because token.txt');
});

it.each<[string, Change]>([
  ['the address of "mail"', ({ state }) => (state.rows = 'http://localhost:4567/hook')],
  ['the settings of postgres', ({ state }) => (state.onRun = () => (state.settings += 'x'))],
  ['your own servers', ({ edit }) => edit('db:', 'api: { type: http, url: "http://a" }, db:')],
  ['cannot be written', ({ state }) => (state.env['XDG_CACHE_HOME'] = '/dev/null/cache')],
])('nothing is saved, and the report says: %s', async (reason, change) => {
  const project = shop();
  change(project);
  const { runs, said } = await project.command('parallel');
  expect(said).toContain(reason);
  expect(runs).toBe(2);
});

it.each([withInputs, withoutInputs])(
  'the second servers of a test get the data of the first, however fast the steps are',
  async (text) => {
    expect(await shop(text).command('parallel', { minStepsMs: hourMs })).toEqual({
      runs: 1,
      said: '',
    });
  },
);

it('fast steps that cannot be saved get a hint only if they run twice', async () => {
  const { command, state } = shop();
  state.rows = 'http://localhost:4567/hook';
  expect(await command('test', { minStepsMs: hourMs })).toEqual({ runs: 1, said: '' });
  expect((await command('parallel', { minStepsMs: hourMs })).said).toContain('was not saved');
});

it('a detection does not save fast steps', async () => {
  expect(await shop().command('detection', { minStepsMs: hourMs })).toEqual({ runs: 2, said: '' });
});

it('the oldest entries make room', async () => {
  const store = new DataStore({ XDG_CACHE_HOME: scratchFolder() }, 10);
  const { lab, rows } = fakeLab({ settings: '' });
  fs.writeFileSync(rows, 'four');
  const keys = ['a', 'b', 'c'];
  for (const key of keys) {
    after(1000)();
    await store.save(key, [lab], {}, () => undefined);
  }
  expect(keys.filter((key) => store.find(key))).toEqual(['b', 'c']);
});

it.each(['cart', './cart/', 'cart/migrations/1.py', '**/*.py', '*/migrations/', 'cart/**'])(
  'the input %s finds the file',
  (input) => {
    const { request, folder } = shop(`${withoutInputs}prepareInputs: '${input}'`);
    expect(request().file.inputFiles).toEqual([join(folder, 'cart/migrations/1.py')]);
  },
);

it('an input that matches no file is an error', () => {
  const { request } = shop(`${withoutInputs}prepareInputs: [cart, migartions]`);
  expect(request).toThrow('"migartions" matches no file');
});

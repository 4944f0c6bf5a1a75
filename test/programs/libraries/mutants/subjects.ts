/** The libraries that are mutated, and how a job is built with each. Their code stays under `build/`. */
import { execFile } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { editsOf, type Edit } from './edits.ts';

export interface Subject {
  readonly name: string;
  readonly system: 'redis' | 'etcd' | 'zookeeper';
  /** The rules of `test` were written with `seen`. Each other set had a blind run: see scores.tsv. */
  readonly half: 'seen' | 'unseen' | 'second' | 'third';
  /** Its Go module and version. */
  readonly module?: string;
  /** Its version on PyPI. Without this or `module`, it is Debian's Python package. */
  readonly version?: string;
  /** How long the job waits for a busy lock. */
  readonly waitTimeout?: string;
  /** The functions and scripts that the job uses, by file. */
  readonly parts: Readonly<Record<string, string>>;
}

export const subjects: readonly Subject[] = [
  {
    ...{ name: 'redsync', system: 'redis', half: 'seen' },
    module: 'github.com/go-redsync/redsync/v4 v4.13.0',
    parts: {
      'github.com/go-redsync/redsync/v4/mutex.go':
        'lockContext UnlockContext ExtendContext genValue acquire deleteScript release touchScript touch actOnPoolsAsync',
    },
  },
  {
    ...{ name: 'etcd-mutex', system: 'etcd', half: 'seen' },
    module: 'go.etcd.io/etcd/client/v3 v3.5.17',
    parts: {
      'go.etcd.io/etcd/client/v3/concurrency/mutex.go': 'Lock tryAcquire Unlock',
      'go.etcd.io/etcd/client/v3/concurrency/key.go': 'waitDelete waitDeletes',
    },
  },
  {
    ...{ name: 'kazoo', system: 'zookeeper', half: 'seen' },
    parts: {
      'kazoo/recipe/lock.py':
        'acquire _watch_session _inner_acquire _watch_predecessor _get_predecessor _find_node _delete_node _best_effort_cleanup release _inner_release',
    },
  },
  {
    ...{ name: 'redislock', system: 'redis', half: 'unseen' },
    module: 'github.com/bsm/redislock v0.9.4',
    parts: {
      'github.com/bsm/redislock/redislock.go':
        'luaRefresh luaRelease luaObtain Obtain obtain randomToken Refresh Release',
    },
  },
  {
    ...{ name: 'etcd3', system: 'etcd', half: 'unseen' },
    parts: { 'etcd3/locks.py': '__init__ acquire release refresh is_acquired' },
  },
  {
    ...{ name: 'go-zookeeper', system: 'zookeeper', half: 'unseen' },
    module: 'github.com/go-zookeeper/zk v1.0.4',
    parts: { 'github.com/go-zookeeper/zk/lock.go': 'parseSeq LockWithData Unlock' },
  },
  {
    ...{ name: 'walrus', system: 'redis', half: 'second' },
    version: '0.9.8',
    parts: {
      'walrus/lock.py': '__init__ key event acquire release __enter__ __exit__',
      'walrus/scripts/lock_acquire.lua': '',
      'walrus/scripts/lock_release.lua': '',
    },
  },
  {
    ...{ name: 'aetcd', system: 'etcd', half: 'second' },
    version: '1.0.0',
    waitTimeout: '10s',
    parts: { 'aetcd/locks.py': '__init__ _try_acquire _wait_for_delete_event acquire release' },
  },
  {
    ...{ name: 'aiozk', system: 'zookeeper', half: 'second' },
    version: '0.32.0',
    waitTimeout: '10s',
    parts: {
      'aiozk/recipes/lock.py': '__aenter__ __aexit__ acquire release',
      'aiozk/recipes/base_lock.py': 'wait_in_line get_out_of_line',
      'aiozk/recipes/sequential.py':
        'sequence_number create_unique_znode delete_unique_znode analyze_siblings get_siblings wait_on_sibling',
    },
  },
  {
    ...{ name: 'coredis', system: 'redis', half: 'third' },
    version: '4.24.0',
    waitTimeout: '5s',
    parts: {
      'coredis/recipes/locks/lua_lock.py':
        '__init__ __aenter__ __aexit__ acquire release __acquire __release',
      'coredis/recipes/locks/release.lua': '',
    },
  },
  {
    ...{ name: 'etcd3aio', system: 'etcd', half: 'third' },
    version: '0.3.0',
    parts: { 'etcd3aio/concurrency.py': '__init__ _acquire _release __aenter__ __aexit__' },
  },
  {
    ...{ name: 'zoonado', system: 'zookeeper', half: 'third' },
    version: '0.9.2',
    waitTimeout: '5s',
    parts: {
      'zoonado/recipes/lock.py': 'acquire',
      'zoonado/recipes/base_lock.py': 'wait_in_line make_contextmanager',
      'zoonado/recipes/sequential.py':
        'sequence_number create_unique_znode delete_unique_znode analyze_siblings wait_on_sibling',
    },
  },
];

const run = promisify(execFile);
const jobs = fileURLToPath(new URL('jobs', import.meta.url));
const debianPackages = '/usr/lib/python3/dist-packages';

export const folderOf = ({ name }: Subject) =>
  fileURLToPath(new URL(`../../../../build/mutants/${name}`, import.meta.url));

/** @returns every possible edit */
export async function install(subject: Subject): Promise<readonly Edit[]> {
  const library = join(folderOf(subject), '_library');
  const stamp = join(folderOf(subject), 'installed');
  if (!existsSync(stamp)) {
    // An interrupted download leaves a part of the library.
    rmSync(library, { recursive: true, force: true });
    await download(subject, library);
    writeFileSync(stamp, '');
  }
  return Object.entries(subject.parts).flatMap(([file, parts]) =>
    editsOf(file, readFileSync(join(library, file), 'utf8'), parts.split(' ')),
  );
}

async function download(subject: Subject, library: string) {
  const { name, module } = subject;
  const cwd = folderOf(subject);
  const pip = (...requirements: string[]) =>
    run('python3', ['-m', 'pip', 'install', '--target', library, ...requirements]);
  if (subject.version !== undefined) {
    // zoonado was written before Tornado 5 and Python 3.7.
    await pip(`${name}==${subject.version}`, ...(name === 'zoonado' ? ['tornado==4.5.3'] : []));
    if (name === 'zoonado') {
      const file = join(library, 'zoonado/iterables.py');
      writeFileSync(file, readFileSync(file, 'utf8').replace('raise StopIteration', 'return'));
    }
    return;
  }
  if (module === undefined) {
    cpSync(join(debianPackages, name), join(library, name), { recursive: true });
    // With a later tenacity, python-etcd3 cannot wait for a lock.
    if (name === 'etcd3') await pip('tenacity==6.3.1');
    return;
  }
  for (const file of [`${name}.go`, 'deposit.go']) cpSync(join(jobs, file), join(cwd, file));
  const [path = '', version = ''] = module.split(' ');
  const { stdout } = await run('go', ['mod', 'download', '-json', `${path}@${version}`], { cwd });
  // Go refuses an overlay for a file in its module cache.
  cpSync((JSON.parse(stdout) as { Dir: string }).Dir, join(library, path), { recursive: true });
  await run('chmod', ['-R', 'u+w', library]);
  const lines = [
    ...['module job', 'go 1.22', `require ${module}`, `replace ${path} => ./_library/${path}`],
    'require github.com/redis/go-redis/v9 v9.5.1',
  ];
  writeFileSync(join(cwd, 'go.mod'), lines.join('\n'));
  await run('go', ['list', '-mod=mod', '-buildvcs=false', '-deps'], { cwd });
}

/** @returns the command of the job @throws if the edit does not compile */
export async function build(subject: Subject, edit?: Edit): Promise<readonly string[]> {
  const cwd = folderOf(subject);
  const folder = join(cwd, '_builds', edit?.id.replaceAll(':', '-') ?? 'unchanged');
  mkdirSync(folder, { recursive: true });
  if (subject.module === undefined) {
    cpSync(join(cwd, '_library'), folder, { recursive: true });
    cpSync(join(jobs, 'job.py'), join(folder, 'job.py'));
    if (edit) writeFileSync(join(folder, edit.file), edit.text);
    return ['/usr/bin/python3', join(folder, 'job.py'), subject.name];
  }
  const [source, overlay] = [join(folder, 'edited.go'), join(folder, 'overlay.json')];
  if (edit) writeFileSync(source, edit.text);
  const replaced = edit ? { [join(cwd, '_library', edit.file)]: source } : {};
  writeFileSync(overlay, JSON.stringify({ Replace: replaced }));
  const program = join(folder, 'job');
  const options = ['-buildvcs=false', '-ldflags=-s -w', '-overlay', overlay];
  await run('go', ['build', ...options, '-o', program], { cwd });
  return [program];
}

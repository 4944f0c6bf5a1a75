import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { requireProgram, treeFolder } from '../../../../src/chaos/lab/programs.ts';
import { findJava } from '../../../../src/systems/zookeeper/lab/java.ts';
import { findRedis, redisProgram } from '../../../../src/systems/redis/lab/program.ts';
import { findZooKeeperJars } from '../../../../src/systems/zookeeper/lab/program.ts';
import { isForeign } from '../../../../src/chaos/lab/install/install.ts';

let folder: string;

beforeEach(() => {
  folder = realpathSync(mkdtempSync(join(tmpdir(), 'fencepost-programs-')));
});
afterEach(() => {
  rmSync(folder, { recursive: true });
});

function place(file: string, mode = 0o755): string {
  const path = join(folder, file);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, '');
  chmodSync(path, mode);
  return path;
}

describe('finding server programs', () => {
  test('a server on PATH is preferred to an unpacked one', () => {
    const env = { PATH: join(folder, 'bin'), XDG_CACHE_HOME: join(folder, 'cache') };
    const installed = join(treeFolder(env, 'redis'), 'usr/bin/redis-server').slice(folder.length);
    place(installed);
    expect(findRedis(env)).toMatchObject({ from: 'installed' });
    const onPath = place('bin/redis-server');
    expect(findRedis(env)).toEqual({ file: onPath, env: {}, from: 'PATH' });
  });

  test('Valkey is used if there is no Redis', () => {
    const env = { PATH: join(folder, 'bin'), XDG_CACHE_HOME: join(folder, 'cache') };
    const valkey = place('bin/valkey-server');
    expect(findRedis(env)?.file).toBe(valkey);
    const redis = place('bin/redis-server');
    expect(findRedis(env)?.file).toBe(redis);
  });

  test('an unpacked server on PATH is still treated as installed', () => {
    const env = { PATH: '', XDG_CACHE_HOME: join(folder, 'cache') };
    const tree = treeFolder(env, 'redis');
    const file = place(join(tree, 'usr/bin/redis-server').slice(folder.length));
    expect(findRedis({ ...env, PATH: dirname(file) })).toMatchObject({ file, from: 'installed' });
  });

  test('a server on PATH is foreign, and an unpacked one is not', () => {
    const env = { PATH: join(folder, 'bin'), XDG_CACHE_HOME: join(folder, 'cache') };
    expect(isForeign(env, redisProgram)).toBe(false);
    place(join(treeFolder(env, 'redis'), 'usr/bin/redis-server').slice(folder.length));
    expect(isForeign(env, redisProgram)).toBe(false);
    place('bin/redis-server');
    expect(isForeign(env, redisProgram)).toBe(true);
  });

  test('an unpacked server uses its unpacked libraries', () => {
    const env = { PATH: '', XDG_CACHE_HOME: join(folder, 'cache') };
    const tree = treeFolder(env, 'redis');
    place(join(tree, 'usr/bin/redis-server').slice(folder.length));
    mkdirSync(join(tree, 'usr/lib/x86_64-linux-gnu'), { recursive: true });
    expect(findRedis(env)?.env).toEqual({
      LD_LIBRARY_PATH: join(tree, 'usr/lib/x86_64-linux-gnu'),
    });
  });

  test('skips non-executable files, dangling links and relative PATH entries', () => {
    place('a/redis-server', 0o644);
    mkdirSync(join(folder, 'b'));
    symlinkSync('nowhere', join(folder, 'b/redis-server'));
    const env = { PATH: `${folder}/a:${folder}/b:bin:`, XDG_CACHE_HOME: join(folder, 'cache') };
    expect(findRedis(env)).toBeUndefined();
  });

  test('JAVA_HOME takes precedence over PATH', () => {
    place('bin/java');
    const file = place('home/bin/java');
    const env = { PATH: join(folder, 'bin'), JAVA_HOME: join(folder, 'home') };
    expect(findJava(env)).toEqual({ file, env: {}, from: 'JAVA_HOME' });
  });

  test("finds Homebrew's ZooKeeper through zkServer on PATH", () => {
    place('Cellar/zookeeper/3.9.3/bin/zkServer');
    const jar = place('Cellar/zookeeper/3.9.3/libexec/lib/zookeeper-3.9.3.jar');
    mkdirSync(join(folder, 'bin'));
    symlinkSync('../Cellar/zookeeper/3.9.3/bin/zkServer', join(folder, 'bin/zkServer'));
    expect(findZooKeeperJars({ PATH: join(folder, 'bin') })).toEqual({
      classPath: join(dirname(jar), '*'),
      from: 'PATH',
    });
  });

  test('reports a missing server with its install command', () => {
    expect(() => {
      requireProgram(undefined, 'redis-server', 'redis');
    }).toThrow(
      expect.objectContaining({
        code: 'lab-server-missing',
        exitCode: 4,
        hint: 'run: fencepost lab install redis',
      }),
    );
  });
});

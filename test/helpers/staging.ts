/** Clusters with passwords that fencepost does not start. The scripts in test/clusters/staging run them. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { stringify } from 'yaml';
import { releasePorts, reservePorts } from '../../src/chaos/lab/ports.ts';
import { shellQuote } from '../../src/base/platform/terminal/escape.ts';
import { makeAuthority, makeCertificate } from './certificates.ts';
import { etcdPrograms, redisPrograms, zooKeeperPrograms } from './staging-programs.ts';

/** `moving` is a Redis primary with two replicas behind one address. */
export type StagingKind = 'sentinel' | 'cluster' | 'moving' | 'etcd' | 'zookeeper';
type Action = 'kill' | 'start' | 'freeze' | 'thaw' | 'promote' | 'demote';
/** Keys that replace the defaults. An undefined value removes the key. */
type Overrides = Readonly<Record<string, unknown>>;

export interface StagingOptions {
  /** Redis 8 or etcd 3.6 instead of the lab's version. Requires micromamba or Go. */
  readonly newer?: boolean;
  /** For Sentinel and etcd. */
  readonly tls?: boolean;
  /** Default: true. */
  readonly aof?: boolean;
  /** How long a server may be silent before the others replace it. */
  readonly downAfterMs?: number;
  /** More configuration lines for each data server. */
  readonly config?: readonly string[];
  readonly sentinelConfig?: readonly string[];
  /**
   * What the account `fencepost` may do; by default, everything. Redis: ACL rules. etcd: lines such
   * as `readwrite /locks/ --prefix`. ZooKeeper: its permissions on `/`, such as `r`.
   */
  readonly rules?: string;
  readonly sentinelRules?: string;
}

interface StagingServer {
  readonly name: string;
  readonly address: string;
}

export interface Staging {
  /** Removed by `stop`. */
  readonly folder: string;
  /** Has the user name, but no password. */
  readonly target: string;
  /** The password, and a state folder of this cluster's own. */
  readonly env: { readonly FENCEPOST_PASSWORD: string; readonly XDG_STATE_HOME: string };
  /** The servers that store data. */
  readonly servers: readonly StagingServer[];
  readonly sentinels: readonly StagingServer[];
  /** Writes a config file with the context `staging`, and returns its path. */
  writeConfig(context?: Overrides, server?: (name: string) => Overrides): string;
  /** The shell command of an action, as the context has it. */
  command(action: Action, name: string): string;
  act(action: Action, name: string): Promise<void>;
  /** The actions so far, such as `kill r1`. */
  actions(): readonly string[];
  /** Sets the permission key. */
  permit(durationMs?: number): Promise<void>;
  /** Runs redis-cli, etcdctl or zkCli as the administrator, by default on the first primary. */
  admin(args: readonly string[], name?: string): Promise<string>;
  /** The running servers that call themselves the primary or leader. */
  primaries(): Promise<readonly string[]>;
  /** Whether every server answers and is in sync now. Uses no code of the product. */
  isWhole(): Promise<boolean>;
  stop(): Promise<void>;
}

const password = 'staging-secret';
const permissionKey = 'fencepost-chaos-until';
const portCount = 12;

const redis = {
  programs: redisPrograms,
  permit: (until: string) => ['-c', 'SET', permissionKey, until],
};
const systems = {
  sentinel: redis,
  cluster: redis,
  moving: redis,
  etcd: { programs: etcdPrograms, permit: (until: string) => ['put', permissionKey, until] },
  zookeeper: {
    programs: zooKeeperPrograms,
    permit: (until: string) => [`create /${permissionKey}\nset /${permissionKey} ${until}`],
  },
};

/** Returns once the cluster is whole. */
export async function startStaging(
  kind: StagingKind,
  options: StagingOptions = {},
): Promise<Staging> {
  if (options.tls === true && kind !== 'sentinel' && kind !== 'etcd')
    throw new Error(`the staging cluster "${kind}" does not support TLS`);
  const programs = await systems[kind].programs(options.newer ?? false);
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-staging-'));
  const remove = removeOnExit(kind, folder);
  const ports: number[] = [];
  const stop = async (): Promise<void> => {
    releasePorts(ports.splice(0));
    await remove();
  };
  try {
    while (ports.length < portCount) ports.push(...(await reservePorts(folder)));
    const settings = { ...programs, ...settingsOf(options, folder), PORTS: ports.join(' ') };
    const target = await runScript(kind, folder, ['up'], settings);
    return { ...(await controlsOf(kind, folder, target)), stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

async function controlsOf(
  kind: StagingKind,
  folder: string,
  target: string,
): Promise<Omit<Staging, 'stop'>> {
  const run = (...args: string[]): Promise<string> => runScript(kind, folder, args);
  const all = linesOf(await run('servers')).map((line) => {
    const [name = '', address = ''] = line.split(' ');
    return { name, address };
  });
  const servers = all.filter(({ name }) => /^[rez]\d$/.test(name));
  const actions: Action[] = ['kill', 'start', 'freeze', 'thaw'];
  if (kind === 'moving') actions.push('promote');
  const command: Staging['command'] = (action, name) =>
    `SERVERS=${shellQuote(folder)} ${shellQuote(scriptOf(kind))} ${action} ${name}`;
  const primaries: Staging['primaries'] = async () => linesOf(await run('primary'));
  const admin: Staging['admin'] = async (args, name) =>
    run('admin', name ?? (await primaries())[0] ?? '(no primary)', ...args);
  return {
    folder,
    target,
    env: { FENCEPOST_PASSWORD: password, XDG_STATE_HOME: join(folder, 'state') },
    servers,
    sentinels: all.filter(({ name }) => /^s\d$/.test(name)),
    command,
    primaries,
    admin,
    writeConfig(context, server) {
      const entries = servers.map(({ name, address }): [string, Overrides] => {
        const commands = Object.fromEntries(actions.map((one) => [one, command(one, name)]));
        return [name, { address, ...commands, ...server?.(name) }];
      });
      // Without elections, every run that takes the primary away first freezes a replica for this long.
      const recovery = kind === 'moving' ? '20s' : undefined;
      const usual = { target, recovery, servers: Object.fromEntries(entries) };
      return writeContext(folder, { ...usual, ...context });
    },
    async act(action, name) {
      await run(action, name);
    },
    actions: () => linesOf(readFileSync(join(folder, 'actions'), 'utf8')),
    async permit(durationMs = 3_600_000) {
      await admin(systems[kind].permit(new Date(Date.now() + durationMs).toISOString()));
    },
    isWhole: () =>
      run('whole').then(
        () => true,
        () => false,
      ),
  };
}

function writeContext(folder: string, keys: Overrides): string {
  const [file, passwordFile] = [join(folder, 'config.yaml'), join(folder, 'password')];
  const staging = { password: { file: passwordFile }, chaos: 'destructive', ...keys };
  writeFileSync(passwordFile, password, { mode: 0o600 });
  const text = stringify({ version: 1, contexts: { staging } }, { aliasDuplicateObjects: false });
  writeFileSync(file, text, { mode: 0o600 });
  return file;
}

function settingsOf(options: StagingOptions, folder: string): NodeJS.ProcessEnv {
  return {
    NODE: process.execPath,
    PASSWORD: password,
    TLS: options.tls === true ? writeCertificates(folder) : undefined,
    AOF: options.aof === false ? 'no' : 'yes',
    DOWN_AFTER_MS: options.downAfterMs?.toString(),
    CONFIG: options.config?.join('\n'),
    SENTINEL_CONFIG: options.sentinelConfig?.join('\n'),
    RULES: options.rules,
    SENTINEL_RULES: options.sentinelRules,
  };
}

function writeCertificates(folder: string): string {
  const authority = makeAuthority('staging authority');
  const { cert, key } = makeCertificate('staging', authority, 'localhost');
  for (const [name, pem] of Object.entries({ ca: authority.cert, cert, key }))
    writeFileSync(join(folder, `${name}.pem`), pem, { mode: 0o600 });
  return folder;
}

/** Removes the cluster when the result is called, or when this process ends in any way. */
function removeOnExit(kind: StagingKind, folder: string): () => Promise<void> {
  const child = spawn('sh', ['-c', 'read _; "$0" down && rm -rf "$SERVERS"', scriptOf(kind)], {
    env: { ...process.env, SERVERS: folder },
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
  });
  const exited = once(child, 'exit');
  return async () => {
    child.stdin.end();
    await exited;
    if (child.exitCode !== 0) throw new Error(`cannot remove the cluster in ${folder}`);
  };
}

async function runScript(
  kind: StagingKind,
  folder: string,
  args: readonly string[],
  settings: NodeJS.ProcessEnv = {},
): Promise<string> {
  const env = { PATH: process.env['PATH'], ...settings, SERVERS: folder };
  return (await promisify(execFile)(scriptOf(kind), args, { env })).stdout.trim();
}

function scriptOf(kind: StagingKind): string {
  return fileURLToPath(new URL(`../clusters/staging/${kind}`, import.meta.url));
}

function linesOf(text: string): readonly string[] {
  return text.split('\n').filter((line) => line !== '');
}

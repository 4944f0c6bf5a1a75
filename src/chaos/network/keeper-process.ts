/** Starts the keeper of a new private network, and sends it requests. */
import { spawn, type ChildProcess } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { deferred, type Deferred } from '../../base/domain/deferred.ts';
import { builtModule } from '../../base/platform/built-module.ts';
import { unlessGone } from '../../base/platform/processes/proc-table.ts';
import { statOf } from './host-sockets.ts';
import type { KeeperReply, KeeperRequest, KeeperSettings } from './messages.ts';
import { namespaceOptions, noIsolation, permissionRemedy, type NetworkSupport } from './tools.ts';

const keeperMain = fileURLToPath(builtModule('chaos/network/keeper/main.js'));

/** The kernel's counts of the connections that failed, and of the datagrams that nothing received. */
export interface FailureCounts {
  readonly tcp: number;
  readonly udp: number;
}

export class KeeperProcess {
  /** @throws {GuardRefused} `no-isolation` */
  readonly ready: Promise<unknown>;
  readonly #support: NetworkSupport;
  readonly #child: ChildProcess;
  readonly #closed = deferred<undefined>();
  readonly #pending = new Map<number, Deferred<KeeperReply | undefined>>();
  #lastId = 0;
  #errors = '';
  #hasEnded = false;

  constructor(support: NetworkSupport, folder: string) {
    const { tools, needsUserNamespace } = support;
    const outerNamespace = statOf('/proc/self/ns/net')?.ino;
    const settings: KeeperSettings = { tools, folder, outerNamespace };
    const command = [process.execPath, keeperMain, JSON.stringify(settings)];
    this.#support = support;
    // In a group of its own, it survives Ctrl-C until the programs have been stopped.
    this.#child = spawn(tools.unshare, [...namespaceOptions(needsUserNamespace), ...command], {
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
      detached: true,
      cwd: '/',
      env: { LC_ALL: 'C' },
    });
    this.#child
      .on('message', (reply: KeeperReply, handle: unknown) => {
        this.#pending.get(reply.id)?.resolve({ ...reply, value: handle ?? reply.value });
      })
      .on('error', (error) => (this.#errors += `${String(error)}\n`));
    this.#child.stderr
      ?.setEncoding('utf8')
      .on('data', (text: string) => (this.#errors += text))
      .once('close', () => {
        this.#hasEnded = true;
        for (const reply of this.#pending.values()) reply.resolve(undefined);
        this.#closed.resolve(undefined);
      });
    this.ready = this.#expect(0);
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  /** The words that precede a command. Each of these programs replaces itself with the next. */
  launcher(cwd: string): readonly string[] {
    // The ID of a process that has ended may be reused.
    if (this.#hasEnded) this.#throwFailure();
    const { tools, needsUserNamespace } = this.#support;
    const user = needsUserNamespace ? ['--user', '--preserve-credentials'] : [];
    const enter = [tools.nsenter, `--target=${this.pid}`, ...user, '--net', '--mount'];
    // nsenter would open the folder outside, from where a relative path avoids the mounts.
    return [...enter, tools.env, `--chdir=${resolve(cwd)}`];
  }

  /** @returns the value or the handle of the reply @throws {Error} with the code of the system */
  async ask<T>(request: KeeperRequest): Promise<T> {
    if (this.#hasEnded) this.#throwFailure();
    this.#lastId += 1;
    this.#child.send({ ...request, id: this.#lastId });
    return (await this.#expect(this.#lastId)) as T;
  }

  failureCounts(): FailureCounts {
    const [ipv4 = '', ipv6 = ''] = ['snmp', 'snmp6'].map((name) =>
      unlessGone(() => readFileSync(`/proc/${this.pid}/net/${name}`, 'utf8'), ''),
    );
    const count = (text: string, pattern: RegExp): number => Number(pattern.exec(text)?.[1] ?? 0);
    return {
      // AttemptFails is the seventh column, and NoPorts the second.
      tcp: count(ipv4, /^Tcp:(?: -?\d+){6} (\d+)/m),
      udp: count(ipv4, /^Udp: \d+ (\d+)/m) + count(ipv6, /^Udp6NoPorts\s+(\d+)/m),
    };
  }

  /** Resolves when no process is left in the network. */
  async stop(): Promise<void> {
    if (this.#child.connected) this.#child.disconnect();
    await this.#closed.promise;
  }

  async #expect(id: number): Promise<unknown> {
    const reply = deferred<KeeperReply | undefined>();
    this.#pending.set(id, reply);
    const { value, error } = (await reply.promise) ?? this.#throwFailure();
    this.#pending.delete(id);
    if (error !== undefined) throw Object.assign(new Error(error.message), { code: error.code });
    return value;
  }

  #throwFailure(): never {
    const lines = this.#errors.split('\n').filter((line) => /^\S*Error\b|^\w+: /.test(line));
    throw noIsolation(lines.slice(0, 2).join(' ') || 'its process has ended', permissionRemedy);
  }
}

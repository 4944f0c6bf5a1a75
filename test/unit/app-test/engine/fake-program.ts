/** A lock server and a program in memory. The program sends its requests through a real valve. */
import { Socket } from 'node:net';
import { PassThrough } from 'node:stream';
import type { ValveSwitch } from '../../../../src/app-test/instance/valve-switch.ts';
import type { LockEntry, LockStore } from '../../../../src/chaos/services/services.ts';
import { Trace } from '../../../../src/app-test/traffic/trace.ts';
import type { WireReply, WireRequest } from '../../../../src/chaos/proxy/wire.ts';
import { sleep } from '../../../helpers/virtual-clock.ts';

/** The time that a server takes to answer. */
const latencyMs = 1;

export const acquire = 'SET lock NX';
export const release = 'DEL lock';
export const renew = 'PEXPIRE lock';

function channelOf(text: string): string {
  return /^(?:SET|DEL|PEXPIRE|LPOP) /.test(text) ? 'lock' : 'db';
}

export function signature(text: string): string {
  return new Trace().add('A', channelOf(text), { text, effect: 'read' }, false).signature;
}

export class FakeLockServer implements LockStore {
  readonly keys = new Map<string, { token: string; untilMs: number }>();
  readonly nameOf = String;
  readonly find = (): Promise<string[]> => Promise.resolve([...this.keys.keys()]);

  read(record: string): Promise<readonly LockEntry[]> {
    const id = this.holderOf(record);
    if (id === undefined) return Promise.resolve([]);
    const ttlMs = (this.keys.get(record)?.untilMs ?? 0) - performance.now();
    const lease = ttlMs === Infinity ? ({ expiry: 'never' } as const) : { ttlMs };
    return Promise.resolve([{ id, waiting: false, expiry: 'server', ...lease }]);
  }

  end(record: string): Promise<void> {
    this.keys.delete(record);
    return Promise.resolve();
  }

  holderOf(record: string): string | undefined {
    const key = this.keys.get(record);
    return key !== undefined && key.untilMs > performance.now() ? key.token : undefined;
  }
}

export interface SendOptions extends Partial<WireRequest> {
  /** Runs on the server. It may take time. */
  readonly execute?: () => Partial<WireReply> | Promise<Partial<WireReply>>;
}

/** The part of `Program` that the engine uses, and what a script can do. */
export class FakeProgram {
  ended: string | undefined;
  endedMs: number | undefined;
  exitCode: number | undefined;
  closed = false;
  isStarved = false;
  onChange: (() => void) | undefined;
  resumedMs: number | undefined;
  readonly summary = 'no output';
  /** Its one connection, which a test closes. */
  readonly socket = new PassThrough() as unknown as Socket;
  /** The owner token of its locks. */
  readonly #token: string;
  readonly #valves: ValveSwitch;
  readonly #server: FakeLockServer;

  constructor(token: string, valves: ValveSwitch, server: FakeLockServer) {
    this.#token = token;
    this.#valves = valves;
    this.#server = server;
  }

  isAsleep(): boolean {
    return !this.isStarved;
  }

  connect(): void {
    this.#valves.forChannel('db').connected(this.socket);
  }

  subscribe(): void {
    void this.#valves.forChannel('lock').subscribing(new Socket());
  }

  /** @returns the text of the reply */
  async send(text: string, { execute, ...more }: SendOptions = {}): Promise<string> {
    const valve = this.#valves.forChannel(channelOf(text));
    const effect = /^(?:SELECT|LPOP) /.test(text) ? 'read' : 'write';
    const request: WireRequest = { text, effect, ...more };
    const complete = await valve.admit(request);
    if (complete === undefined) return new Promise(() => undefined);
    await sleep(latencyMs);
    const result = valve.fails(request)
      ? ({ text: 'error', status: 'rejected', injected: true } as const)
      : await execute?.();
    const reply = { text: 'ok', status: 'accepted', ...result } as const;
    (await complete(reply))?.onClosed();
    return reply.text;
  }

  async tryLock(leaseMs = 60_000, record = 'lock'): Promise<boolean> {
    const execute = (): Partial<WireReply> => {
      if (this.#server.holderOf(record) !== undefined) return { text: 'nil' };
      this.#server.keys.set(record, { token: this.#token, untilMs: performance.now() + leaseMs });
      return {};
    };
    return (await this.send(acquire, { records: [record], execute })) === 'ok';
  }

  /** As a client of a lease in SQL does, which has a transaction around each attempt. */
  async tryLockInTransaction(record = 'lock'): Promise<boolean> {
    const facts = { changesSchema: false, verbs: [], calls: [], sessionLock: undefined };
    await this.send('BEGIN', { sql: { ...facts, control: 'begin' } });
    const isGranted = await this.tryLock(60_000, record);
    await this.send(isGranted ? 'COMMIT' : 'ROLLBACK', { sql: { ...facts, control: 'end' } });
    return isGranted;
  }

  async lock(retryMs: number, record = 'lock'): Promise<void> {
    while (!(await this.tryLock(60_000, record))) await sleep(retryMs);
  }

  async renew(leaseMs: number): Promise<void> {
    await this.#asOwner(renew, 'lock', () =>
      this.#server.keys.set('lock', { token: this.#token, untilMs: performance.now() + leaseMs }),
    );
  }

  /** Every request to the process has the same token, so one can release the lock of another. */
  async unlock(record = 'lock'): Promise<void> {
    await this.#asOwner(release, record, () => this.#server.keys.delete(record));
  }

  exit(): void {
    [this.ended, this.exitCode, this.endedMs] = ['exit code 0', 0, performance.now()];
    this.closed = true;
    this.onChange?.();
  }

  kill(): Promise<void> {
    this.exit();
    return Promise.resolve();
  }

  pause(): Promise<() => Promise<[]>> {
    return Promise.resolve(() => Promise.resolve([]));
  }

  resume(): Promise<void> {
    this.resumedMs = performance.now();
    return Promise.resolve();
  }

  #asOwner(text: string, record: string, change: () => unknown): Promise<string> {
    const execute = (): Partial<WireReply> => {
      if (this.#server.holderOf(record) !== this.#token) return { text: '0' };
      change();
      return {};
    };
    return this.send(text, { records: [record], execute });
  }
}

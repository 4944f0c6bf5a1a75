/** An etcd relay that counts requests by method and can run an action while one is in flight. */
import { startHttp2Relay } from '../../../../src/chaos/proxy/http2-relay.ts';
import type { WorkerProxy } from '../../../../src/chaos/proxy/proxy.ts';
import { Tap } from '../../../../src/chaos/proxy/tap.ts';
import type { RequestValve, WireCodec } from '../../../../src/chaos/proxy/wire.ts';
import { etcdWire } from '../../../../src/systems/etcd/client/lock-calls.ts';
import { parseTarget } from '../../../../src/systems/registry.ts';

export interface CountingRelay {
  readonly proxy: WorkerProxy;
  /** `etcd://127.0.0.1:port`, with `user:password@` when the target had it. */
  readonly url: string;
  /** Returns the number of calls to a gRPC method, such as `Txn`. */
  count(method: string): number;
  /** Holds the next request of this method until `act` has finished. */
  before(method: string, act: () => Promise<unknown>): void;
  /** Like `before`, but for every request of this method until `stop`. */
  beforeEach(method: string, act: () => Promise<unknown>): void;
  /** Removes all `beforeEach` actions. */
  stop(): void;
  close(): Promise<void>;
}

/** Treats each gRPC message as one request, whose text is the method name. */
function methodCodec(path: string): WireCodec {
  return {
    serial: false,
    fromClient: (bytes) => [{ bytes, request: { text: methodOf(path), effect: 'control' } }],
    fromServer: (bytes) => [{ bytes, completed: [] }],
  };
}

function methodOf(path = ''): string {
  return path.slice(path.lastIndexOf('/') + 1);
}

export async function countingRelay(url: string): Promise<CountingRelay> {
  const target = parseTarget(url);
  const counts = new Map<string, number>();
  const waiting: { readonly method: string; readonly act: () => Promise<unknown> }[] = [];
  const standing: typeof waiting = [];
  const failures: unknown[] = [];
  const valve: RequestValve = {
    async admit({ text: method }) {
      const at = waiting.findIndex((one) => one.method === method);
      const once = at === -1 ? [] : waiting.splice(at, 1);
      for (const { act } of [...once, ...standing.filter((one) => one.method === method)]) {
        await act().catch((error: unknown) => failures.push(error));
      }
      return () => Promise.resolve(undefined);
    },
    undecodable: (reason) => failures.push(reason),
  };
  const proxy = await startHttp2Relay({
    name: 'test to etcd',
    upstream: target.endpoints[0],
    tls: undefined,
    tap: (output, path) => new Tap(methodCodec(path), valve, output),
    requestAction(request) {
      const method = methodOf(request.path);
      counts.set(method, (counts.get(method) ?? 0) + 1);
      return etcdWire.requestAction(request);
    },
  });
  const { port } = proxy.endpoint;
  return {
    proxy,
    url: url.replace(/@.*|\/\/[^@]*$/, (rest) =>
      rest.startsWith('@') ? `@127.0.0.1:${port}` : `//127.0.0.1:${port}`,
    ),
    count: (method) => counts.get(method) ?? 0,
    before(method, what) {
      waiting.push({ method, act: what });
    },
    beforeEach(method, what) {
      standing.push({ method, act: what });
    },
    stop() {
      standing.length = 0;
    },
    async close() {
      await proxy.close();
      if (failures.length > 0) throw new AggregateError(failures, 'an action of the relay failed');
    },
  };
}

import { connect, createServer, type Server, type Socket } from 'node:net';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { ProxyFaults } from '../../../../src/chaos/proxy/proxy-faults.ts';
import { linesFraming, type Framing } from '../../../../src/chaos/proxy/framing.ts';
import type { WorkerProxy } from '../../../../src/chaos/proxy/proxy.ts';
import { startTcpProxy } from '../../../../src/chaos/proxy/tcp-proxy.ts';
import { until } from '../../../helpers/until.ts';

const open: { close(): unknown }[] = [];
afterEach(async () => {
  await Promise.all(open.splice(0).map((one) => one.close()));
});

/** Starts a server that records each line and replies `re:LINE`. */
async function lineServer(): Promise<{
  port: number;
  got: string[];
  peers: string[];
  hangUp: () => void;
}> {
  const got: string[] = [];
  const peers: string[] = [];
  const sockets = new Set<Socket>();
  const server: Server = createServer((socket) => {
    sockets.add(socket);
    peers.push(`127.0.0.1:${socket.remotePort}`);
    socket.setEncoding('utf8').on('data', (text: string) => {
      for (const line of text.split('\n').filter((part) => part !== '')) {
        got.push(line);
        socket.write(`re:${line}\n`);
      }
    });
    socket.on('error', () => undefined);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  open.push({
    close: () => {
      for (const socket of sockets) socket.destroy();
      server.close();
    },
  });
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('no port');
  const hangUp = (): void => {
    for (const socket of sockets) socket.end();
  };
  return { port: address.port, got, peers, hangUp };
}

async function proxyTo(
  port: number,
  inOrder: boolean,
  more: Partial<Framing> = {},
): Promise<WorkerProxy> {
  const proxy = await startTcpProxy({
    name: 'A to lines',
    upstream: { host: '127.0.0.1', port },
    tls: undefined,
    framing: { ...linesFraming, ...more, inOrder },
    requestAction: (frame) => (Buffer.from(frame).includes('write') ? 'write' : undefined),
  });
  open.push(proxy);
  return proxy;
}

function dial(proxy: WorkerProxy): { got: string[]; send(line: string): void; closed: boolean } {
  const socket = connect(proxy.endpoint.port, proxy.endpoint.host);
  const worker = {
    got: [] as string[],
    closed: false,
    send: (line: string) => void socket.write(`${line}\n`),
  };
  socket.setEncoding('utf8').on('data', (text: string) => {
    worker.got.push(...text.split('\n').filter((part) => part !== ''));
  });
  socket.on('error', () => undefined);
  socket.on('close', () => {
    worker.closed = true;
  });
  open.push({ close: () => socket.destroy() });
  return worker;
}

describe('a worker proxy', () => {
  test('forwards a redirect and drops the next reply instead', async () => {
    const server = await lineServer();
    const sendsElsewhere = (reply: Buffer): boolean => reply.includes('moved');
    const proxy = await proxyTo(server.port, false, { sendsElsewhere });
    const worker = dial(proxy);
    const armed = proxy.arm({ what: 'reply', action: 'write', nth: 1 });
    worker.send('write moved');
    await until('the reply is there', () => worker.got.length === 1);
    worker.send('write it');
    const hit = await armed.hit;
    expect(hit).toMatchObject({ requestBytesForwarded: 9, replyBytesForwarded: 0 });
    worker.send('write again');
    await until('the next reply is there', () => worker.got.length === 2);
    expect(worker.got).toEqual(['re:write moved', 're:write again']);
  });

  test('forwards all traffic and appears to the server as the client', async () => {
    const server = await lineServer();
    const proxy = await proxyTo(server.port, false);
    const worker = dial(proxy);
    worker.send('hello');
    await until('the reply is there', () => worker.got.length === 1);
    expect(worker.got).toEqual(['re:hello']);
    expect(proxy.upstreamAddresses()).toEqual(server.peers);
    expect(proxy.counters('to-server')).toEqual({
      bytesIn: 6,
      bytesForwarded: 6,
      bytesDropped: 0,
      framesIn: 1,
      framesDropped: 0,
    });
  });

  test('drops only the second matching reply and proves that its request arrived', async () => {
    const server = await lineServer();
    const proxy = await proxyTo(server.port, false);
    const worker = dial(proxy);
    const armed = proxy.arm({ what: 'reply', action: 'write', nth: 2 });
    for (const line of ['write 1', 'ping', 'write 2', 'write 3']) worker.send(line);
    await until('the last reply is there', () => worker.got.includes('re:write 3'));
    expect(worker.got).toEqual(['re:write 1', 're:ping', 're:write 3']);
    expect(server.got).toContain('write 2');
    expect(await armed.hit).toMatchObject({
      requestBytesForwarded: 8,
      replyBytesReceived: 11,
      replyBytesForwarded: 0,
    });
  });

  test('also drops later replies on the connection if the protocol is ordered', async () => {
    const server = await lineServer();
    const proxy = await proxyTo(server.port, true);
    const worker = dial(proxy);
    const armed = proxy.arm({ what: 'reply', action: 'write', nth: 1 });
    worker.send('write 1');
    worker.send('ping');
    await armed.hit;
    await until('both replies were dropped', () => proxy.counters('to-worker').framesDropped === 2);
    expect(worker.got).toEqual([]);
    const second = dial(proxy);
    second.send('ping');
    await until('the next connection works', () => second.got.length === 1);
  });

  test('drops a request before it reaches the server', async () => {
    const server = await lineServer();
    const proxy = await proxyTo(server.port, false);
    const worker = dial(proxy);
    const armed = proxy.arm({ what: 'request', action: 'write', nth: 1 });
    worker.send('write 1');
    worker.send('ping');
    await until('the next reply is there', () => worker.got.length === 1);
    expect(server.got).toEqual(['ping']);
    expect(await armed.hit).toMatchObject({ requestBytesForwarded: 0, replyBytesReceived: 0 });
  });

  test.each([
    ['to-server', [], []],
    ['to-worker', ['write 1'], []],
  ] as const)('cuts one way only: %s', async (direction, atServer, atWorker) => {
    const server = await lineServer();
    const proxy = await proxyTo(server.port, false);
    const worker = dial(proxy);
    worker.send('before');
    await until('the line works', () => worker.got.length === 1);
    proxy.cut(direction);
    worker.send('write 1');
    await until('a frame was dropped', () => proxy.counters(direction).framesDropped === 1);
    expect(server.got.slice(1)).toEqual(atServer);
    expect(worker.got.slice(1)).toEqual(atWorker);
    proxy.heal();
    await until('the torn connection was closed', () => worker.closed);
    const next = dial(proxy);
    next.send('after');
    await until('a new connection works', () => next.got.length === 1);
  });

  test('delays frames and keeps their order', async () => {
    const server = await lineServer();
    const proxy = await proxyTo(server.port, false);
    const worker = dial(proxy);
    proxy.delay('to-worker', 120);
    const start = performance.now();
    const delays = vi.spyOn(ProxyFaults.prototype, 'delayMs');
    worker.send('one');
    // The proxy of an earlier test may still be closing, and has no delay.
    await until('the proxy delays the reply', () =>
      delays.mock.results.some(({ value }) => value === 120),
    );
    delays.mockRestore();
    proxy.delay('to-worker', 0);
    worker.send('two');
    await until('both replies are there', () => worker.got.length === 2);
    expect(performance.now() - start).toBeGreaterThan(110);
    expect(worker.got).toEqual(['re:one', 're:two']);
  });

  test('applies the delay to a close by the server', async () => {
    const server = await lineServer();
    const proxy = await proxyTo(server.port, false);
    const worker = dial(proxy);
    worker.send('one');
    await until('the reply is there', () => worker.got.length === 1);
    proxy.delay('to-worker', 120);
    const start = performance.now();
    server.hangUp();
    await until('the worker is told', () => worker.closed);
    expect(performance.now() - start).toBeGreaterThan(110);
  });

  test("closes the worker's connection if the server is unreachable", async () => {
    const proxy = await proxyTo(1, false);
    const worker = dial(proxy);
    await until('the worker is told', () => worker.closed);
    await proxy.close();
  });

  test('resolves a disarmed rule without a hit', async () => {
    const server = await lineServer();
    const proxy = await proxyTo(server.port, false);
    const armed = proxy.arm({ what: 'reply', action: undefined, nth: 1 });
    armed.disarm();
    expect(await armed.hit).toBeUndefined();
  });
});

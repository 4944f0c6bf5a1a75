import { expect, it, onTestFinished } from 'vitest';
import { displayEndpoint } from '../../../../src/base/domain/target.ts';
import { openProxyGroup } from '../../../../src/chaos/proxy/proxy-group.ts';
import type { RequestValve, WireReply } from '../../../../src/chaos/proxy/wire.ts';
import { openProxy } from '../../../../src/systems/etcd/app/proxy.ts';
import { parseTarget } from '../../../../src/systems/registry.ts';
import { useLab } from '../../../helpers/servers.ts';

const lab = useLab({ system: 'etcd' });
const key = (name: string) => Buffer.from(name).toString('base64');

async function gateway(overrides: Partial<RequestValve> = {}) {
  const replies: [string, WireReply | undefined][] = [];
  const valve: RequestValve = {
    admit: ({ text }) =>
      Promise.resolve((reply) => {
        replies.push([text, reply]);
        return Promise.resolve(undefined);
      }),
    undecodable: (reason) => expect.unreachable(reason),
    ...overrides,
  };
  const { seeds, listeners } = await openProxyGroup(
    { seeds: parseTarget(lab.target).endpoints },
    valve,
    (one, routes) => openProxy({ endpoint: routes.server }, one, routes),
  );
  onTestFinished(async () => {
    await Promise.all(listeners.map((listener) => listener.close()));
  });
  const origin = `http://${displayEndpoint(seeds[0])}`;
  const post = (path: string, body: object) =>
    fetch(origin + path, { method: 'POST', body: JSON.stringify(body) });
  const call = async (path: string, body: object) => (await post(path, body)).json();
  return { origin, post, call, replies };
}

it.each(['/v3', '/v3beta'])('lists the proxy as the only member under %s', async (prefix) => {
  const { origin, call } = await gateway();
  expect(await call(`${prefix}/cluster/member/list`, {})).toMatchObject({
    members: [{ clientURLs: [origin] }],
  });
});

it('reports a lease with every bit of its ID, and passes its keepalive', async () => {
  const { call, replies } = await gateway();
  const ID = '9223372036854775807';
  expect(await call('/v3/lease/grant', { ID, TTL: 60 })).toMatchObject({ ID });
  expect(await call('/v3/lease/keepalive', { ID })).toMatchObject({ result: { ID, TTL: '60' } });
  await call('/v3/lease/grant', { ID, TTL: 60 });
  expect(replies.map(([text, reply]) => [text, reply?.status, reply?.session])).toEqual([
    ['LeaseGrant', 'accepted', { id: BigInt(ID), timeoutMs: 60_000 }],
    ['LeaseKeepAlive', 'accepted', undefined],
    ['LeaseGrant', 'rejected', undefined],
  ]);
});

it('reports a failed comparison as rejected', async () => {
  const { call, replies } = await gateway();
  const create = {
    compare: [{ key: key('leader'), target: 'CREATE', create_revision: 0 }],
    success: [{ request_put: { key: key('leader') } }],
  };
  expect(await call('/v3/kv/txn', create)).toHaveProperty('succeeded', true);
  expect(await call('/v3/kv/txn', create)).not.toHaveProperty('succeeded');
  expect(replies).toMatchObject([
    ['Txn leader', { status: 'accepted' }],
    ['Txn leader', { status: 'rejected', text: 'comparison failed' }],
  ]);
});

it('streams the events of a watch, except during a partition', async () => {
  let partitioned = false;
  let heal: (() => void) | undefined;
  const { post } = await gateway({
    untilReachable: () =>
      partitioned ? new Promise((resolve) => (heal = resolve)) : Promise.resolve(),
  });
  const writer = await gateway();
  const watch = await post('/v3/watch', { create_request: { key: key('watched') } });
  let received = '';
  const sink = new WritableStream<string>({ write: (text) => void (received += text) });
  const stop = new AbortController();
  const reading = watch.body?.pipeThrough(new TextDecoderStream()).pipeTo(sink, stop);
  await expect.poll(() => received).toContain('"created":true');

  partitioned = true;
  await writer.call('/v3/kv/put', { key: key('watched'), value: key('news') });
  await expect.poll(() => heal).toBeDefined();
  expect(received).not.toContain(key('news'));
  partitioned = false;
  heal?.();
  await expect.poll(() => received).toContain(key('news'));
  stop.abort();
  await expect(reading).rejects.toThrow(/abort/);
});

import { Etcd3 } from 'etcd3';
import { expect, it, onTestFinished } from 'vitest';
import { openProxy } from '../../../../src/systems/etcd/app/proxy.ts';
import { useLab } from '../../../helpers/servers.ts';
import { injectedError, proxyTo } from './fake-valve.ts';

const lab = useLab({ system: 'etcd' });

it('fails a gRPC call with UNAVAILABLE', async () => {
  const { valve, address } = await proxyTo(lab.target, openProxy);
  const once = { execute: (call: () => unknown) => Promise.resolve().then(call) } as never;
  const etcd = new Etcd3({ hosts: address, faultHandling: { global: once, host: () => once } });
  onTestFinished(() => {
    etcd.close();
  });
  valve.failNext('Put');
  const put = etcd.put('a').value('1').exec();
  await expect(put).rejects.toThrow(/UNAVAILABLE/);
  await expect(put).rejects.toThrow(injectedError);
  expect(await etcd.get('a').string()).toBeNull();
  expect(valve.injected).toEqual(['Put a']);

  const { ID } = await etcd.leaseClient.leaseGrant({ TTL: 60 });
  const stream = await etcd.leaseClient.leaseKeepAlive();
  await new Promise((resolve) => {
    stream.on('data', resolve).write({ ID });
  });
  valve.failNext('LeaseKeepAlive');
  const error = await new Promise((resolve) => {
    stream.on('error', resolve).write({ ID });
  });
  expect(error).toMatchObject({ code: 14 });
});

it('reads keys with JSON escapes', async () => {
  const { valve, address } = await proxyTo(lab.target, openProxy);
  const body = String.raw`{"k\u0065y":"L2pvYg\u003d\u003d"}`;
  const reply = await fetch(`http://${address}/v3/kv/put?pretty`, { method: 'POST', body });
  expect(reply.status).toBe(200);
  expect(valve.exchanges).toMatchObject([{ request: { text: 'Put /job', records: ['/job'] } }]);
});

it('fails a request to the gateway with 503', async () => {
  const { valve, address } = await proxyTo(lab.target, openProxy);
  const post = (path: string) =>
    fetch(`http://${address}/v3/kv/${path}`, { method: 'POST', body: '{"key":"Yg=="}' });
  valve.failNext('Put');
  const failed = await post('put');
  expect([failed.status, await failed.json()]).toMatchObject([503, { code: 14 }]);
  expect(await (await post('range')).json()).not.toHaveProperty('kvs');
  expect(valve.injected).toEqual(['Put b']);
});

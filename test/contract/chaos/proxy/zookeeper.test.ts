import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { openProxy } from '../../../../src/systems/zookeeper/app/wire.ts';
import { useLab } from '../../../helpers/servers.ts';
import { RawZooKeeper } from '../../systems/zookeeper/zookeeper-seeder.ts';
import { proxyTo } from './fake-valve.ts';
import { zooKeeperFraming } from '../../../../src/systems/zookeeper/framing.ts';

const lab = useLab({ system: 'zookeeper' });

it('fails one of several requests, and a multi, and keeps the session', async () => {
  const { valve, url } = await proxyTo(lab.target, openProxy);
  const zk = await RawZooKeeper.open(url);
  onTestFinished(() => {
    zk.client.close();
  });
  valve.failNext('create /b');
  const created = ['/a', '/b', '/c'].map((path) => zk.create(path, '', 'ephemeral'));
  expect(await Promise.allSettled(created)).toMatchObject([
    { value: '/a' },
    { reason: { code: -7 } },
    { value: '/c' },
  ]);
  valve.failNext('multi');
  await expect(zk.commit((multi) => multi.remove('/a', -1))).rejects.toMatchObject({ code: -7 });
  expect((await zk.children('/')).sort()).toEqual(['a', 'c', 'zookeeper']);
  expect(valve.injected).toEqual(['create /b', 'multi (delete /a)']);
});

it('passes a four-letter word and its reply', async () => {
  const { hostname, port } = new URL((await proxyTo(lab.target, openProxy)).url);
  const socket = connect(Number(port), hostname);
  socket.write('srvr');
  const reply = await text(socket);
  expect(reply).toMatch(/^Zookeeper version: [^]*Node count/);
  // The proxy of a worker only splits the stream.
  for (const bytes of [Buffer.from('srvr'), Buffer.from(reply)])
    expect(zooKeeperFraming.splitter().push(bytes)).toEqual([bytes]);
});

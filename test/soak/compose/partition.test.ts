/** Observes `isolate` and `rejoin` from inside the containers. Datagrams show each direction alone. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { Containers } from '../../../src/chaos/lab/compose/containers.ts';
import { Partitions } from '../../../src/chaos/lab/compose/partition.ts';
import type { CopiedService } from '../../../src/chaos/lab/compose/private-model.ts';
import { composeFile } from '../../helpers/container-engine.ts';
import { useEngine } from '../../helpers/compose-runs.ts';

const { docker, environment, newFolder, spawn } = useEngine();
const image = 'localhost/distroless/etcd';
const patiently = { timeout: 30_000, interval: 200 };
const names = ['a', 'b', 'c'];
const portOf = (name: string) => 7000 + names.indexOf(name);
const addressesOf = (name: string) =>
  ['10.89.6.1', '10.89.8.1', 'fd00:89:8::1'].map((prefix) => `${prefix}${names.indexOf(name)}`);

/** Sends its name to every address, and answers a request with the names that arrive in the next second. */
const beacon = `
const [name, ...addresses] = process.argv.slice(1);
const heard = new Set();
const socket = dgram.createSocket('udp6', (text) => heard.add(String(text))).bind(7000);
setInterval(() => {
  for (const to of addresses)
    socket.send(name + ' ' + to, 7000, net.isIPv4(to) ? '::ffff:' + to : to, () => {});
}, 100);
http.createServer((request, response) => {
  heard.clear();
  setTimeout(() => response.end([...heard].map((text) => text[0]).sort().join('')), 1000);
}).listen(7000);`;

function serviceOf(name: string) {
  const [first, second, third] = addressesOf(name);
  return {
    extends: { file: composeFile('host'), service: 'host' },
    image,
    container_name: name + name,
    cap_drop: ['ALL'],
    stop_signal: 'SIGKILL',
    volumes: [`${process.execPath}:/node:ro`],
    command: ['/node', '-e', beacon, name, ...names.flatMap(addressesOf)],
    ports: [`127.0.0.1:${portOf(name)}:7000`],
    networks: {
      first: { ipv4_address: first },
      second: { ipv4_address: second, ipv6_address: third },
    },
  };
}

const model = {
  name: 'fencepost-beacons',
  services: Object.fromEntries(names.map((name) => [name, serviceOf(name)])),
  networks: {
    first: { ipam: { config: [{ subnet: '10.89.6.0/24' }] } },
    second: {
      enable_ipv6: true,
      ipam: { config: [{ subnet: '10.89.8.0/24' }, { subnet: 'fd00:89:8::/64' }] },
    },
  },
};
const a = { name: 'a', container: 'aa', image } as CopiedService;

/** For each container, the senders that reach it, once for each of its three addresses. */
const heard = () =>
  Promise.all(
    names.map(async (name) => {
      const url = `http://127.0.0.1:${portOf(name)}`;
      return (await spawn('busybox', 'wget', '-Y', 'off', '-qO-', url).ended).stdout;
    }),
  );
const whole = names.map(() => 'aaabbbccc');
const split = ['aaa', 'bbbccc', 'bbbccc'];

async function withBeacons(helperImage: string, work: (partitions: Partitions) => Promise<void>) {
  const file = join(newFolder(), 'compose.yaml');
  writeFileSync(file, JSON.stringify(model));
  const containers = new Containers([a], {
    project: { name: model.name, engine: {}, builtImages: [], copies: {} },
    file,
    env: environment(),
    readyWithinMs: patiently.timeout,
    redact: String,
    onProgress: () => undefined,
  });
  try {
    await docker('compose', '--file', file, 'up', '--detach');
    await expect.poll(heard, patiently).toEqual(whole);
    await work(new Partitions(containers, { FENCEPOST_BUSYBOX_IMAGE: helperImage }));
  } finally {
    await docker('compose', '--file', file, 'down');
  }
}

it('drops both directions on every network, and keeps the published port', () =>
  withBeacons('localhost/host', async (partitions) => {
    for (const repeats of [1, 2]) {
      for (let count = 0; count < repeats; count += 1) await partitions.isolate(a);
      expect(await heard()).toEqual(split);
      for (let count = 0; count < repeats; count += 1) await partitions.rejoin(a);
      await expect.poll(heard, patiently).toEqual(whole);
    }
    await partitions.isolate(a);
    await docker('restart', 'bb');
    await expect.poll(heard, patiently).toEqual(split);
    await docker('pause', a.container);
    await expect(partitions.rejoin(a)).rejects.toThrow('thaw it first');
    await docker('unpause', a.container);
    await docker('stop', a.container);
    await partitions.rejoin(a);
    await expect(partitions.isolate(a)).rejects.toMatchObject({ code: 'compose-partition' });
  }));

it('changes nothing if no image has BusyBox', () =>
  withBeacons(image, async (partitions) => {
    await expect(partitions.isolate(a)).rejects.toThrow('FENCEPOST_BUSYBOX_IMAGE');
    await partitions.rejoin(a);
    expect(await heard()).toEqual(whole);
  }));

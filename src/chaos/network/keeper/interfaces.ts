/** Makes every address local to the network, so that a packet for any of them meets the firewall. */
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { isLoopback } from '../../../base/domain/target.ts';
import { runTool } from './run-tool.ts';

/** The address of `eth0`, which leads nowhere. Some libraries refuse a machine with only a loopback interface. */
export const ownAddress = '198.19.255.1';

export function isOwnHost(host: string): boolean {
  return host === ownAddress || isLoopback({ host });
}

const required = ['link set lo up', 'route add local 0.0.0.0/0 dev lo src 127.0.0.1'];
/** The kernel may lack IPv6, or either type of interface. */
const optional = [
  'route add local ::/0 dev lo',
  'link add eth0 type dummy',
  'link add eth0 type veth peer name eth0-end',
  'link set eth0-end up',
  `address add ${ownAddress}/24 dev eth0`,
  'link set eth0 up',
];

const kernelSettings = {
  ip_unprivileged_port_start: '0',
  // The next command of this network may listen on a port that a client has just used.
  tcp_max_tw_buckets: '0',
  // Above the default range, from which the proxies take the ports that they also have in here.
  ip_local_port_range: '61000 65535',
};

export function configureInterfaces(ip: string): void {
  runTool(ip, ['-batch', '-'], required.join('\n'));
  spawnSync(ip, ['-force', '-batch', '-'], { input: optional.join('\n') });
  for (const [name, value] of Object.entries(kernelSettings))
    writeFileSync(`/proc/sys/net/ipv4/${name}`, value);
}

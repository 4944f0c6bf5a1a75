/** The nftables rules of the network. The kernel keeps every address that was tried, however brief the attempt. */
import { isIPv6 } from 'node:net';
import type { Endpoint } from '../../../base/domain/target.ts';
import type { Attempts } from '../messages.ts';
import { ownAddress } from './interfaces.ts';
import { resolverAddress } from './names.ts';
import { runTool } from './run-tool.ts';

const table = 'inet fencepost';
const families = {
  ip: { type: 'ipv4_addr', own: `{ 127.0.0.0/8, ${ownAddress} }` },
  ip6: { type: 'ipv6_addr', own: '::1' },
};

/**
 * A connection to another host is refused unless it was redirected, so a program that listens on
 * `*:8080` cannot answer its own call to that port of another host.
 * The kernel refuses a connection to a closed port with a reset whose sequence number is 0.
 */
const rules = Object.entries(families).map(
  ([ip, { type, own }]) => `
table ${table} {
  set refused_${ip} { type ${type} . inet_service; flags dynamic; }
  set served_${ip} { type ${type} . inet_service; flags dynamic; }
  set datagrams_${ip} { type ${type} . inet_service; flags dynamic; }
  set opened_${ip} { type ${type} . inet_service . inet_service; flags dynamic, timeout; timeout 10s; }
  chain redirects { type nat hook output priority -100; }
  chain records {
    type filter hook output priority 0;
    ${ip} daddr != ${own} tcp flags == syn add @refused_${ip} { ${ip} daddr . tcp dport } reject with tcp reset
    ${ip} saddr ${own} tcp flags == rst | ack tcp sequence 0 add @refused_${ip} { ${ip} saddr . tcp sport }
    ${ip} saddr ${own} tcp flags == syn | ack add @served_${ip} { ${ip} saddr . tcp sport }
    meta l4proto udp ct direction original add @datagrams_${ip} { ${ip} daddr . udp dport }
  }
}`,
);

export class Firewall {
  readonly #nft: string;

  constructor(nft: string) {
    this.#nft = nft;
    runTool(nft, ['--file', '-'], rules.join('\n'));
  }

  /** Leads the connections for `from` to a port of the loopback address. A single port comes before a whole host. */
  redirect({ host, port }: Endpoint, toPort: number): void {
    const ip = isIPv6(host) ? 'ip6' : 'ip';
    const hosts = `${ip} daddr ${host === '*' ? `!= ${families[ip].own}` : host}`;
    const ports =
      port === 0
        ? `meta l4proto tcp update @opened_${ip} { ${ip} daddr . tcp dport . tcp sport }`
        : `tcp dport ${port}`;
    const place = port === 0 ? 'add' : 'insert';
    runTool(this.#nft, [
      `${place} rule ${table} redirects ${hosts} ${ports} redirect to :${toPort}`,
    ]);
  }

  attempts(): Attempts {
    const listing = this.#list();
    const endpointsOf = (set: string): readonly Endpoint[] =>
      elementsOf(listing, set).map(({ endpoint }) => endpoint);
    return {
      refused: endpointsOf('refused'),
      served: endpointsOf('served'),
      datagrams: endpointsOf('datagrams').filter(({ host }) => host !== resolverAddress),
    };
  }

  destinationOf(clientPort: number): Endpoint | undefined {
    return elementsOf(this.#list(), 'opened').find((one) => one.clientPort === clientPort)
      ?.endpoint;
  }

  #list(): string {
    return runTool(this.#nft, ['--numeric', `list table ${table}`]);
  }
}

/** An element is `HOST . PORT`, or `HOST . PORT . CLIENT_PORT`. */
function elementsOf(
  listing: string,
  set: string,
): readonly { endpoint: Endpoint; clientPort: number }[] {
  const lists = listing.matchAll(new RegExp(`set ${set}_\\w+ \\{[^{}]*\\{([^}]*)\\}`, 'g'));
  return [...lists]
    .flatMap(([, elements = '']) => [...elements.matchAll(/([\da-f.:]+) \. (\d+)(?: \. (\d+))?/g)])
    .map(([, host = '', port, clientPort]) => ({
      endpoint: { host, port: Number(port) },
      clientPort: Number(clientPort),
    }));
}

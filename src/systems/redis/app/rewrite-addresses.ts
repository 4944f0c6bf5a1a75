/** Replaces the server addresses in Sentinel and Cluster replies with the addresses of their proxies. */
import type { Endpoint } from '../../../base/domain/target.ts';
import type { ProxyRoutes } from '../../../chaos/proxy/wire.ts';
import { parseResp, serializeResp, type RespNode } from './resp-tree.ts';

export const redirection = /^-(?:MOVED|ASK) /;
const discoveryCommand = /^(?:CLUSTER|SENTINEL|ROLE|INFO)$/;
/** The channel of a sentinel event starts with a sign, as in `+switch-master`. */
const sentinelEvent =
  /^[*>]\d\r\n\$\d\r\n(?:message|pmessage\r\n\$\d+\r\n[^\r]*)\r\n\$\d+\r\n[+-][a-z-]+\r\n/;

/** The fields that form one address in the replies to CLUSTER SHARDS and SENTINEL. */
const addressFields = [
  { hosts: ['endpoint', 'ip', 'hostname'], ports: ['port', 'tls-port'] },
  { hosts: ['master-host'], ports: ['master-port'] },
] as const;

/** A line of CLUSTER NODES: `ID IP:PORT@BUS_PORT[,HOSTNAME]`. */
const nodeLine = /(?<=[\da-f]{40} )(\S*):(\d+)(@\d+)(?:,([^\s,]*))?/g;
/** `HOST:PORT`, `HOST PORT`, and the two forms in INFO. */
const textAddress =
  /(?<=^|[ =]|master_host:)\[?([\w.:-]+)\]?( |:|,port=|\r\nmaster_port:)(\d+)(?=$|[\s,])/g;

/**
 * Data is never changed, even if it contains an address.
 * @param command the request that `frame` answers; undefined for a pushed message
 * @throws {Error} the client is redirected to a server that has no proxy
 */
export function rewriteAddresses(
  frame: Buffer,
  command: string | undefined,
  routes: ProxyRoutes,
): Buffer {
  const head = frame.toString('latin1', 0, 400);
  if (redirection.test(head)) return rewriteRedirection(head, routes);
  if (!(command === undefined ? sentinelEvent.test(head) : discoveryCommand.test(command)))
    return frame;
  const root = parseResp(frame);
  rewriteNode(root, routes);
  return serializeResp(root);
}

/** Without a host, an address refers to the host that sent it. */
function findProxy(
  { server, proxyOf }: ProxyRoutes,
  host: string | undefined,
  portText: string | undefined,
): Endpoint | undefined {
  const port = Number(portText);
  if (host !== undefined && host !== '' && host !== '?') return proxyOf({ host, port });
  return proxyOf({ host: '?', port }) ?? proxyOf({ host: server.host, port });
}

function rewriteRedirection(line: string, routes: ProxyRoutes): Buffer {
  const [, start = '', host = '', port = ''] = /^(\S+ \d+) (.*):(\d+)/.exec(line) ?? [];
  const proxy = findProxy(routes, host, port);
  if (proxy === undefined)
    throw new Error(`it was redirected to ${host}:${port}, which is not a server of the target`);
  return Buffer.from(`${start} ${proxy.host}:${proxy.port}\r\n`);
}

function rewriteNode(node: RespNode, routes: ProxyRoutes): void {
  if (node.text !== undefined) node.text = rewriteText(node.text, routes);
  if (node.children === undefined) return;
  for (const child of node.children) rewriteNode(child, routes);
  rewriteFields(node.children, routes);
  rewriteTuple(node.children.slice(node.children[0]?.text === 'slave' ? 1 : 0), routes);
}

function rewriteText(text: string, routes: ProxyRoutes): string {
  return text
    .replace(textAddress, (whole, host: string, separator: string, port: string) => {
      const proxy = findProxy(routes, host, port);
      return proxy === undefined ? whole : `${proxy.host}${separator}${proxy.port}`;
    })
    .replace(nodeLine, (whole, ...[ip, port, bus = '', hostname]: (string | undefined)[]) => {
      const proxy = findProxy(routes, ip, port) ?? findProxy(routes, hostname, port);
      if (proxy === undefined) return whole;
      return `${proxy.host}:${proxy.port}${bus}${hostname === undefined ? '' : `,${proxy.host}`}`;
    });
}

/** `[HOST, PORT, ID, METADATA]` in CLUSTER SLOTS; `[HOST, PORT]` from a sentinel and in ROLE. */
function rewriteTuple([host, port, , metadata]: readonly RespNode[], routes: ProxyRoutes): void {
  if (host === undefined || host.children !== undefined || port === undefined) return;
  const proxy = findProxy(routes, host.text, port.text);
  if (proxy === undefined) return;
  setAddress([host, ...valuesOf(metadata?.children ?? [], addressFields[0].hosts)], [port], proxy);
}

function rewriteFields(fields: RespNode[], routes: ProxyRoutes): void {
  for (const names of addressFields) {
    const [hosts, ports] = [valuesOf(fields, names.hosts), valuesOf(fields, names.ports)];
    const [proxy] = hosts.flatMap((host) =>
      ports.flatMap((port) => findProxy(routes, host.text, port.text) ?? []),
    );
    if (proxy === undefined) continue;
    setAddress(hosts, ports, proxy);
    // A server that accepts only TLS reports no plain port, but its proxy has one.
    if (valuesOf(fields, [names.ports[0]]).length === 0)
      fields.push({ type: '$', text: names.ports[0] }, ...ports);
  }
}

function valuesOf(fields: readonly RespNode[], names: readonly string[]): readonly RespNode[] {
  return fields.filter((_, at) => at % 2 === 1 && names.includes(fields[at - 1]?.text ?? ''));
}

function setAddress(hosts: readonly RespNode[], ports: readonly RespNode[], to: Endpoint): void {
  for (const host of hosts) Object.assign(host, { type: '$', text: to.host });
  for (const port of ports) port.text = String(to.port);
}

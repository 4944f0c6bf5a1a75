/** etcd in a Compose file. Every image takes its flags and their `ETCD_` variables. */
import { expectedError, PermissionError } from '../../../base/domain/errors.ts';
import type { Target } from '../../../base/domain/target.ts';
import { neverAborted } from '../../../base/domain/waiting.ts';
import {
  captures,
  type ComposeSupport,
  type ServerHints,
  type ServiceSettings,
} from '../../../chaos/lab/compose/support.ts';
import { requestTimeoutMs } from '../../../chaos/lab/wire.ts';
import { EtcdConnection } from '../client/connection.ts';
import { rangeCall } from '../client/reads.ts';
import { memberStatus } from '../protocols/members.ts';
import { etcdScheme } from '../target.ts';

export const composeSupport: ComposeSupport = {
  schemes: [etcdScheme],
  products: /etcd/,
  embeddedIn: /milvus|apisix|patroni|spilo|coredns/,
  serverProgram: /etcd/,
  clientProgram: /etcdctl/,
  configuresServers: /etcdctl\b.*\bauth enable/s,
  otherPorts: [2380, 2381, 4001, 7001],
  hints,
  ask,
};

function hints({ text }: ServiceSettings): ServerHints {
  const valuesOf = (name: string): string =>
    captures(
      text,
      new RegExp(
        String.raw`(?:-|^ETCD_|^)${name.replaceAll('-', '[-_]')}[=:\s]+["']?([^\s"']+)`,
        'gim',
      ),
    ).join();
  const clientUrls = valuesOf('listen-client-urls');
  const [port = etcdScheme.defaultPort] = captures(clientUrls, /http:\/\/[^,]*:(\d+)/g).map(Number);
  const peers = captures(valuesOf('(?:initial-cluster|discovery)'), /\/\/([^:/,]+)/g);
  return {
    role: peers.length > 1 ? 'node' : 'primary',
    ports: [port],
    peers: [...peers, ...captures(valuesOf('(?:ETCDCTL_)?endpoints'), /([\w.-]+):\d/g)],
    passwords: captures(text, /\broot:([^\s"';]+)|--new-user-password[=\s]+["']?([^\s"';]+)/g),
    dataPaths: [
      '/bitnami/etcd/data',
      ...valuesOf('data-dir')
        .split(',')
        .filter((path) => path.startsWith('/')),
    ],
    users: [undefined, 'root'],
    isTlsOnly: clientUrls.includes('https:') && !clientUrls.includes('http:'),
  };
}

async function ask(target: Target): ReturnType<ComposeSupport['ask']> {
  if ((target.username === undefined) !== (target.password === undefined)) return 'refused';
  const connection = new EtcdConnection(target, {
    connectTimeoutMs: requestTimeoutMs,
    requestTimeoutMs,
  });
  // A read needs a quorum and, unlike the status, a login.
  const read = await connection
    .read(rangeCall({ from: Buffer.from('fencepost'), end: undefined }, 1), {
      signal: neverAborted(),
    })
    .catch(expectedError);
  connection.close();
  if (read instanceof Error) return read instanceof PermissionError ? 'refused' : undefined;
  const status = await memberStatus(target, target.endpoints[0], requestTimeoutMs);
  return (
    status && {
      product: `etcd ${status.version}`,
      role: 'node',
      group: status.answer.clusterId,
      follows: status.leader !== status.answer.memberId,
    }
  );
}

/** The URL scheme of ZooKeeper. The path is a chroot. */
import { accountOptions, tuningOptions } from '../../base/domain/client-options.ts';
import { isPort } from '../../base/domain/parse-target.ts';
import type { Target, UrlProblem, UrlScheme } from '../../base/domain/target.ts';

export const zooKeeperScheme: UrlScheme = {
  aliases: ['zookeeper'],
  clientOptions: [...accountOptions, tuningOptions],
  addressVariables: ['ZOOKEEPER_CONNECT', 'ZOOKEEPER_HOSTS', 'ZOOKEEPER_URL', 'ZK_HOSTS'],
  kind: 'zookeeper',
  name: 'zk',
  tlsName: 'zks',
  defaultPort: 2181,
  inPrograms: {
    role: 'lock-service',
    lockRank: 2,
    usualVariable: 'ZK_HOSTS',
    settings: [],
    takesList: true,
  },
  options: ['admin', 'sasl'],
  validate: ({ options }) => adminProblem(options['admin']) ?? saslProblem(options['sasl']),
};

function adminProblem(value: string | undefined): UrlProblem | undefined {
  if (value === undefined || value === 'off' || value.split(',').every(isPort)) return undefined;
  return {
    problem: 'has an invalid port in admin=',
    hint: 'ports go from 1 to 65535; without admin=, no AdminServer is contacted',
  };
}

function saslProblem(mechanism: string | undefined): UrlProblem | undefined {
  if (mechanism === undefined || mechanism.toLowerCase() === 'digest-md5') return undefined;
  return {
    problem: /gssapi|kerberos|krb5/i.test(mechanism)
      ? 'requests Kerberos (GSSAPI), which is not supported'
      : 'has an unknown mechanism in sasl=',
    hint: 'use sasl=digest-md5, or remove sasl= to use a digest login or a client certificate',
  };
}

/** Whether the user name and password are for SASL instead of the `digest` scheme. */
export function usesSasl({ options }: Target): boolean {
  return options['sasl'] !== undefined;
}

/** The AdminServer port of a member, or undefined if the URL names none. */
export function adminPort({ options }: Target, index: number): number | undefined {
  const value = options['admin'] ?? 'off';
  const ports = value === 'off' ? [] : value.split(',').map(Number);
  return ports[index] ?? ports[0];
}

/** The path of a top-level node for a client without the target's chroot. `''` is the chroot itself. */
export function serverPath({ path }: Target, node: string): string {
  return `/${[...path.split('/'), node].filter(Boolean).join('/')}`;
}

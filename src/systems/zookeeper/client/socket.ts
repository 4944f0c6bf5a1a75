/** Opens a TCP or TLS connection to a member, and explains why that failed. */
import { connect, isIP, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { TargetError } from '../../../base/domain/errors.ts';
import { displayTarget, type Endpoint, type Target } from '../../../base/domain/target.ts';
import { stringToText } from '../../../base/domain/text.ts';
import { tlsOptions } from '../../../base/platform/tls-options.ts';

/**
 * @param onReady called when requests can be sent; with TLS, after the server has been verified
 * @throws {UsageError} `bad-tls-file`
 */
export function openSocket({ tls }: Target, { host, port }: Endpoint, onReady: () => void): Socket {
  if (tls === undefined) return connect({ host, port }, onReady).setNoDelay();
  const sni = isIP(host) === 0 ? { servername: host } : {};
  return connectTls({ host, port, ...sni, ...tlsOptions(tls) }, onReady).setNoDelay();
}

const tlsHints: readonly (readonly [code: RegExp, hint: string])[] = [
  [/ALTNAME/, 'use a host name from the server certificate, or add servername=NAME to the target'],
  [
    /ALERT_.*(?:CERTIFICATE|UNKNOWN_CA|HANDSHAKE_FAILURE)/,
    'add cert=FILE&key=FILE to the target, with a client certificate that the server trusts',
  ],
  [/CERT_HAS_EXPIRED|CERT_NOT_YET_VALID/, 'check the validity period of the server certificate'],
  [
    /CERT|UNABLE_TO_|INVALID_CA/,
    'add ca=FILE to the target, with the CA that signed the server certificate',
  ],
  [
    /^ERR_(?:SSL|TLS)_|^EPROTO$/,
    'check that this is the secureClientPort, and check ca=, cert= and key=',
  ],
];

/** Undefined if the socket error is not a TLS error. */
export function tlsFailure(target: Target, cause: NodeJS.ErrnoException): TargetError | undefined {
  const { code = '' } = cause;
  const hint = tlsHints.find(([pattern]) => pattern.test(code))?.[1];
  if (hint === undefined) return undefined;
  return new TargetError(`TLS handshake with ${displayTarget(target)} failed: ${code}`, {
    code: 'tls-failed',
    hint,
    cause,
    definite: true,
  });
}

export function connectFailure(target: Target, error: NodeJS.ErrnoException): TargetError {
  const reason =
    error.code === 'ECONNREFUSED'
      ? 'connection refused'
      : (error.code ?? stringToText(error.message));
  return tlsFailure(target, error) ?? unreachable(target, reason);
}

export function unreachable(target: Target, reason: string): TargetError {
  return new TargetError(`cannot reach ${displayTarget(target)}: ${reason}`, {
    code: 'target-unreachable',
    hint:
      target.tls === undefined
        ? 'check that the ensemble is running on these client ports; `fencepost lab up zookeeper` starts a temporary one'
        : 'check that the ensemble is running and that this is its secureClientPort; for a port without TLS, use zk://',
    definite: true,
  });
}

export function notServing(target: Target): TargetError {
  return new TargetError(`${displayTarget(target)} accepts connections but opens no session`, {
    code: 'target-not-serving',
    hint: noSessionHint(target),
    definite: true,
  });
}

/** A TLS mismatch and a lost quorum look the same to a client: the server closes the connection. */
export function noSessionHint(target: Target): string {
  const transport =
    target.tls === undefined
      ? 'if this is the secureClientPort, use zks://'
      : 'if the server requires a client certificate, check cert= and key=';
  return `${transport}; otherwise check that this is a ZooKeeper client port and that the ensemble has a quorum`;
}

/** A target's TLS settings as Node's `tls.connect` takes them. */
import type { ConnectionOptions } from 'node:tls';
import { readTlsFiles } from './tls-files.ts';
import type { TlsOptions } from '../domain/target.ts';

/** @throws {UsageError} `bad-tls-file` */
export function tlsOptions(tls: TlsOptions): ConnectionOptions {
  const { serverName, verify } = tls;
  return {
    ...readTlsFiles(tls),
    ...(serverName === undefined ? {} : { servername: serverName }),
    ...(verify === 'none' ? { rejectUnauthorized: false } : {}),
    ...(verify === 'ca' ? { checkServerIdentity: () => undefined } : {}),
  };
}

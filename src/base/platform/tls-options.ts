/** Converts a target's TLS settings to `tls.connect` options. */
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

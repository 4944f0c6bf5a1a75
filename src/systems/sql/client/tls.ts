import type { ConnectionOptions } from 'node:tls';
import type { Target } from '../../../base/domain/target.ts';
import { readTlsFiles } from '../../../base/platform/tls-files.ts';

export interface TlsPolicy {
  readonly tls: ConnectionOptions | undefined;
  /** False: connect without TLS if the server does not offer it. */
  readonly required: boolean;
}

export function sslModeOf({ sslmode, ssl, sslrootcert, requireSSL }: Target['options']): string {
  if (sslmode !== undefined) return sslmode;
  if (ssl === 'true' || sslrootcert !== undefined) return 'verify-full';
  if (requireSSL !== undefined) return 'require';
  return ssl === 'false' ? 'disable' : 'prefer';
}

/** Interprets `sslmode` as libpq does. A CA file without a mode selects full verification. */
export function tlsPolicy({ options }: Target): TlsPolicy {
  const { sslrootcert: caFile, sslcert: certFile, sslkey: keyFile } = options;
  const mode = sslModeOf(options);
  if (mode === 'disable') return { tls: undefined, required: true };
  const tls: ConnectionOptions = {
    ...readTlsFiles({
      ...(caFile && caFile !== 'system' && { caFile }),
      ...(certFile && { certFile }),
      ...(keyFile && { keyFile }),
    }),
    rejectUnauthorized: mode.startsWith('verify-') || caFile !== undefined,
    ...(mode !== 'verify-full' && { checkServerIdentity: () => undefined }),
  };
  return { tls, required: mode !== 'prefer' };
}

/** Reads a member's /metrics over HTTP on its client port. Access is often blocked. */
import { known, unknown, type Known } from '../../../base/domain/known.ts';
import { displayEndpoint, type Endpoint, type TlsOptions } from '../../../base/domain/target.ts';
import { stringToText } from '../../../base/domain/text.ts';
import { httpGet, type HttpTls } from '../../../base/platform/http-get.ts';
import { readCredentials } from './member.ts';

const maxBodyBytes = 8 * 1024 * 1024;
const remedy = 'allow this machine to read /metrics on the client port';

/** Returns samples keyed by name and labels, or unknown if they cannot be read. */
export async function readMetrics(
  endpoint: Endpoint,
  tls: TlsOptions | undefined,
  timeoutMs: number,
): Promise<Known<ReadonlyMap<string, number>>> {
  try {
    const limits = { timeoutMs, maxBodyBytes, tls: tls === undefined ? undefined : tlsSetup(tls) };
    const found = parseMetrics(await httpGet(endpoint, '/metrics', limits));
    return found.size > 0
      ? known(found)
      : unknown(`/metrics of ${displayEndpoint(endpoint)} has no etcd metric`, remedy);
  } catch (error) {
    const why = error instanceof Error ? stringToText(error.message) : 'it failed';
    return unknown(`/metrics of ${displayEndpoint(endpoint)}: ${why}`, remedy);
  }
}

/** Parses `name{labels} value` lines. Skips comments and non-numeric values. */
export function parseMetrics(text: string): ReadonlyMap<string, number> {
  const found = new Map<string, number>();
  for (const line of text.split('\n')) {
    const [, name, value] =
      /^((?:etcd|process|grpc_server_handled)_[a-z_]+(?:\{[^}]*\})?) (\S+)$/.exec(line) ?? [];
    if (name === undefined || value === undefined) continue;
    const amount = Number(value);
    if (Number.isFinite(amount)) found.set(name, amount);
  }
  return found;
}

function tlsSetup(tls: TlsOptions): HttpTls {
  const { options, serverName } = readCredentials(tls);
  const { rootCertificate, privateKey, certChain } = { ...options.credentials };
  return {
    ca: rootCertificate,
    ...(privateKey === undefined ? {} : { key: privateKey }),
    ...(certChain === undefined ? {} : { cert: certChain }),
    ...(serverName === undefined ? {} : { servername: serverName }),
  };
}

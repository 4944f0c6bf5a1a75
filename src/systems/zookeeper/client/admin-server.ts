/** Sends an AdminServer command over HTTP, preserving 64-bit integers. */
import { known, unknown, type Known } from '../../../domain/known.ts';
import type { Target } from '../../../domain/target.ts';
import { stringToText } from '../../../domain/text.ts';
import { httpGet } from '../../../platform/http-get.ts';
import { adminPort } from '../target.ts';

const maxBodyBytes = 64 * 1024 * 1024;

/** The JSON object of `/commands/<name>` on member `index`, or why there is none. */
export async function queryAdminServer(
  target: Target,
  index: number,
  command: string,
  timeoutMs: number,
): Promise<Known<Readonly<Record<string, unknown>>>> {
  const host = target.endpoints[index]?.host ?? '';
  const port = adminPort(target, index);
  if (port === undefined) return unknown('AdminServer requests are off for this target');
  try {
    const body = await httpGet({ host, port }, `/commands/${command}`, { timeoutMs, maxBodyBytes });
    const parsed = parseWithBigNumbers(body);
    if (typeof parsed !== 'object' || parsed === null) throw new Error('not a JSON object');
    const fields = Object.fromEntries(Object.entries(parsed));
    // A failed command also returns HTTP 200.
    if (typeof fields['error'] === 'string') throw new Error(stringToText(fields['error']));
    return known(fields);
  } catch (error) {
    return unknown(`AdminServer on port ${port}: ${describe(error)}`);
  }
}

function describe(error: unknown): string {
  if (!(error instanceof Error)) return 'failed';
  const code = 'code' in error && typeof error.code === 'string' ? error.code : undefined;
  return code === 'ECONNREFUSED' ? 'connection refused' : (code ?? error.message);
}

/** Like JSON.parse, but returns integers of 16 or more digits as decimal strings. */
export function parseWithBigNumbers(json: string): unknown {
  // Consecutive strings are skipped in one match, because `dump` can list many thousands of paths.
  const quoted = json.replace(/(?:"[^"\\]*(?:\\.[^"\\]*)*"[\s,]*){1,1000}|-?\d{16,}/g, (token) =>
    token.startsWith('"') ? token : `"${token}"`,
  );
  return JSON.parse(quoted);
}

/** What the servers of a test say about themselves. */
import { ignoreExpected } from '../../base/domain/errors.ts';
import type { TestedServer } from '../../chaos/model/app-report.ts';
import { stringToText } from '../../base/domain/text.ts';
import type { DirectConnection } from '../../chaos/services/services.ts';
import { listOf } from '../../base/domain/amount.ts';

export interface ServerNotes {
  readonly servers: readonly TestedServer[];
  readonly caveats: readonly string[];
  /** What `serial` leaves out. */
  readonly uncompared: readonly string[];
}

/** @param earlier stands in for a server that no longer answers */
export async function describeServers(
  services: ReadonlyMap<string, DirectConnection>,
  earlier?: ServerNotes,
): Promise<ServerNotes> {
  const [servers, caveats, uncompared]: [TestedServer[], string[], string[]] = [[], [], []];
  for (const [name, { describe, data }] of services) {
    if (describe === undefined) continue;
    const { caveat, ...answer } = (await describe().catch(ignoreExpected)) ?? {
      product: 'unknown',
    };
    servers.push(
      earlier?.servers.find((one) => one.name === name && one.version) ?? { name, ...answer },
    );
    if (caveat !== undefined) caveats.push(`In "${name}", ${caveat}.`);
    const list = stringToText(listOf([...(data?.uncompared ?? [])].sort()));
    if (list !== '') uncompared.push(`Not compared in "${name}": ${list}.`);
  }
  return { servers, caveats, uncompared };
}

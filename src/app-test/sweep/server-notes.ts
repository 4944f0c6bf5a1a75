/** What the servers of a test say about themselves. */
import { ignoreExpected } from '../../domain/errors.ts';
import type { TestedServer } from '../../domain/run/app-report.ts';
import { stringToText } from '../../domain/text.ts';
import type { DirectConnection } from '../../services/services.ts';

export interface ServerNotes {
  readonly servers: readonly TestedServer[];
  readonly caveats: readonly string[];
  /** What `serial` leaves out. */
  readonly uncompared: readonly string[];
}

const maxListed = 8;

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
    uncompared.push(...uncomparedText(name, [...(data?.uncompared ?? [])]));
  }
  return { servers, caveats, uncompared };
}

function uncomparedText(name: string, items: readonly string[]): readonly string[] {
  const rest = items.length > maxListed ? ` and ${items.length - maxListed} more` : '';
  const list = stringToText(items.toSorted().slice(0, maxListed).join(', '));
  return list === '' ? [] : [`Not compared in "${name}": ${list}${rest}.`];
}

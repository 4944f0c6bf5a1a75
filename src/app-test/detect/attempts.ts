/** Completes a draft with what its program has tried in the private network: the addresses of its servers, and its own port. */
import { endpointOfPattern } from '../../base/domain/server-addresses.ts';
import { isLoopback } from '../../base/domain/target.ts';
import { everyOtherHost, isSocketPath } from '../../chaos/network/network.ts';
import { refusalsText, type Refusal } from '../../chaos/network/refusals.ts';
import { otherGreeting } from '../../chaos/network/sniffing.ts';
import { RefusedAttempt, usualDatabaseAt } from '../testbed/refused-attempt.ts';
import type { Address } from './addresses.ts';
import { firstServers } from './detect.ts';
import type { AppFileDraft } from './draft.ts';
import { ListensElsewhere } from './probe.ts';
import { databases, lockServers, onlyLock, serverTraits } from './server-traits.ts';

/** Detection listens at these from the first run on. Any other local address costs one more run. */
export const usualAddresses: readonly string[] = [
  everyOtherHost,
  ...new Set(lockServers.map((one) => `localhost:${serverTraits(one).defaultPort ?? 0}`)),
  '/run/postgresql/.s.PGSQL.5432',
  '/run/mysqld/mysqld.sock',
];

/**
 * A private network has a server wherever the program looks for it, so it needs no variable that replaces only
 * a host or a port. PGPORT would even combine with the host and the login of the program's own configuration.
 */
export function isNeededInIsolation({ variable, field, source, lacksPort }: Address): boolean {
  const isPart = field === 'host' || field === 'port';
  return lacksPort !== true && !(isPart && source === undefined && !variable.startsWith('SPRING'));
}

const maxRuns = 40;
const usualWebPorts = [80, 8080, 8000, 3000, 5000, 8888];

/** Repeats the work until the draft declares all that the program tries. @throws {Inconclusive} */
export async function withAttemptsDeclared<T>(
  first: AppFileDraft,
  onNote: (text: string) => void,
  work: (draft: AppFileDraft) => Promise<T>,
): Promise<T> {
  let draft = first;
  for (let run = 1; ; run += 1) {
    try {
      return await work(draft);
    } catch (error) {
      const next = draftAfter(error, draft);
      if (next === draft || run === maxRuns) throw error;
      draft = next;
      const found =
        error instanceof RefusedAttempt
          ? `tried ${refusalsText(error.refusals)}`
          : `listens on port ${draft.port ?? 0}`;
      onNote(`the program or a step ${found}; adding that to the file, and starting again`);
    }
  }
}

/** @returns the same draft if the error adds nothing to it */
function draftAfter(error: unknown, draft: AppFileDraft): AppFileDraft {
  if (error instanceof RefusedAttempt) return error.refusals.reduce(withRefusal, draft);
  if (!(error instanceof ListensElsewhere) || draft.port !== undefined) return draft;
  const { ports } = error;
  const likely = [draft.likelyPort ?? 0, ...usualWebPorts].find((one) => ports.includes(one));
  return { ...draft, port: likely ?? Math.min(...ports) };
}

function withRefusal(draft: AppFileDraft, refusal: Refusal): AppFileDraft {
  const { transport, protocol, wasAllowed } = refusal;
  const address = refusal.address.replace(/^(?:127\.0\.0\.1|\[::1\]):/, 'localhost:');
  if (wasAllowed === true || draft.refused.includes(address)) return draft;
  if (transport !== 'udp' && protocol === undefined && !draft.watched.includes(address))
    return { ...draft, watched: [...draft.watched, address] };
  const found = protocol === undefined ? undefined : serverFor(address, protocol);
  if (found === undefined) return { ...draft, refused: [...draft.refused, address] };
  if (draft.at.get(found.server)?.includes(found.at) === true) return draft;
  return withServer(draft, found);
}

interface FoundServer {
  /** As in `Address.server`. */
  readonly server: string;
  readonly at: string;
}

/** The next run shows whether it was right. @returns undefined if fencepost has no such server */
function serverFor(address: string, protocol: string): FoundServer | undefined {
  // A client of the newer Redis protocol gives up before it names a topology.
  const topology = serverTraits(protocol).topologyOf?.('', [endpointOfPattern(address).port]);
  if (lockServers.includes(protocol)) return { server: topology ?? protocol, at: address };
  const database = usualDatabaseAt(address);
  if (protocol === otherGreeting && database === undefined) return { server: 'smtp', at: address };
  // Such a socket belongs to a container engine, or to another service of the machine.
  if (!['http', 'http2', 'tls', otherGreeting].includes(protocol) || isSocketPath(address))
    return undefined;
  if (database !== undefined)
    return lockServers.includes(database) ? { server: database, at: address } : undefined;
  const at = protocol === 'tls' ? `https://${address.replace(/:443$/, '')}` : address;
  return { server: `http:${stubName(address)}`, at };
}

/** Such as `stripe` for api.stripe.com. */
function stubName(address: string): string {
  const { host, port } = endpointOfPattern(address);
  if (isLoopback({ host }) || !/[a-z]/.test(host) || host.includes(':')) return `api-${port}`;
  return host
    .replace(/^(?:api|www)\.(?=.+\.)/, '')
    .replace(/\.[a-z]+$/, '')
    .replaceAll('.', '-');
}

function withServer(given: AppFileDraft, found: FoundServer): AppFileDraft {
  const draft = withoutGuessedDatabase(given, found.server);
  const at = withAddress(draft.at, found);
  const { servers, lockSystem } = firstServers([...new Set([...draft.servers, ...at.keys()])]);
  const required = [...at.keys()].find((one) => onlyLock.includes(one));
  if (required === undefined) return { ...draft, at, servers, lockSystem };
  const others = servers.filter((one) => !onlyLock.includes(one));
  return { ...draft, at, servers: [required, ...others], lockSystem: required };
}

function withAddress(known: AppFileDraft['at'], { server, at }: FoundServer): AppFileDraft['at'] {
  const addresses = [...(known.get(server) ?? []), at];
  const { kind = '', minServers = Infinity } = serverTraits(server).quorum ?? {};
  if (!known.has(kind) && addresses.length < minServers)
    return new Map(known).set(server, addresses);
  const others = [...known].filter(([one]) => one !== server);
  return new Map(others).set(kind, [...(known.get(kind) ?? []), ...addresses]);
}

/** Without a sign of its product, the first draft has the most common database. */
function withoutGuessedDatabase(draft: AppFileDraft, server: string): AppFileDraft {
  const isGuess = (other: string): boolean =>
    databases.includes(other) &&
    other !== server &&
    !draft.at.has(other) &&
    !draft.addresses.some((one) => one.server === other && one.source !== undefined);
  if (!databases.includes(server)) return draft;
  return {
    ...draft,
    servers: draft.servers.filter((one) => !isGuess(one)),
    addresses: draft.addresses.filter((one) => !isGuess(one.server)),
  };
}

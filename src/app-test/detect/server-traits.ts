/** The servers that detection can start, as their adapters describe them. */
import type { ProgramTraits } from '../../base/domain/program-traits.ts';
import type { UrlScheme } from '../../base/domain/target.ts';
import { urlSchemes } from '../../systems/registry.ts';

type ServerTraits = ProgramTraits & Pick<UrlScheme, 'kind' | 'defaultPort' | 'primaryNameOf'>;

const servers = urlSchemes()
  .flatMap((scheme): ServerTraits | [] =>
    scheme.inPrograms ? { ...scheme, ...scheme.inPrograms } : [],
  )
  .toSorted((a, b) => a.lockRank - b.lockRank);

function kindsIn(role: ProgramTraits['role']): readonly string[] {
  return servers.filter((one) => one.role === role).map(({ kind }) => kind);
}

/** In the order in which they are tried as the lock service. */
export const lockServers = servers.map(({ kind }) => kind);
export const databases = kindsIn('database');
export const caches = kindsIn('cache');
/** A client takes a majority of their independent servers. */
export const quorums = servers.flatMap(({ quorum }) => quorum?.kind ?? []);
/** These cannot be dependencies. */
export const onlyLock = [...kindsIn('lock-service'), ...quorums];

/** Empty for a server that fencepost cannot start. */
export function serverTraits(server: string): Partial<ServerTraits> {
  return servers.find(({ kind }) => kind === server) ?? {};
}

export function isMonitored(server: string): boolean {
  return serverTraits(server).primaryNameOf !== undefined;
}

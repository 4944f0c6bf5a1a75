/** A database in application tests: as a dependency, and as the lock service. */
import type {
  AppSupport,
  DirectConnection,
  ServerOrigin,
} from '../../../chaos/services/services.ts';
import { displayEndpoint, type Target } from '../../../base/domain/target.ts';
import { FileEntry } from '../../../locks/conventions/custom/entry.ts';
import type { Dialect } from '../backend/dialect.ts';
import { sslModeOf } from '../client/tls.ts';
import { builtInConventions } from '../conventions/built-in.ts';
import { sqlCatalog } from '../conventions/catalog.ts';
import type { SqlConvention } from '../conventions/lease-table.ts';
import { suggestClaim } from './suggest-convention.ts';
import { ConventionSet } from '../../../locks/conventions/convention-set.ts';

interface Database {
  readonly system: string;
  readonly urlPattern: RegExp;
  readonly binaryScripts: boolean;
  readonly open: (url: string, origin?: ServerOrigin) => Promise<DirectConnection>;
  readonly urlForScripts: (url: string, scripts: readonly string[]) => Promise<string>;
  readonly loadDialect: () => Promise<Dialect>;
}

export function databaseSupport({ system, loadDialect, ...dependency }: Database): AppSupport {
  const parse = (value: object, entry: FileEntry): SqlConvention | undefined =>
    sqlCatalog(system).parseCustom({ name: 'lock', system, ...value }, entry);
  return {
    dependency: { ...dependency, sql: true },
    checkConvention: parse,
    suggestClaim,
    async openJobLeases(target) {
      const { LeaseStore } = await import('./lease-store.ts');
      const store = new LeaseStore(await loadDialect(), target, new ConventionSet([], []));
      let hasLeases = false;
      try {
        hasLeases = await store.followJobTables();
        return hasLeases ? { store, close: store.close.bind(store) } : undefined;
      } finally {
        if (!hasLeases) store.close();
      }
    },
    async openLock(target, convention, origin) {
      const { LeaseStore } = await import('./lease-store.ts');
      const custom = convention && parse(convention, new FileEntry([], []));
      const conventions = custom
        ? new ConventionSet([custom], [])
        : new ConventionSet([], builtInConventions(system));
      const store = new LeaseStore(await loadDialect(), target, conventions);
      const server = await dependency.open(clientUrl(target), origin);
      return {
        ...server,
        store,
        close() {
          store.close();
          return server.close();
        },
      };
    },
  };
}

const clientOption = /^ssl.|^(?:allowPublicKeyRetrieval|schema|search_path|options)$/;

function clientUrl({ kind, username = '', password, endpoints, path, options }: Target): string {
  const account = [username, ...(password ? [password.reveal()] : [])].map(encodeURIComponent);
  const url = new URL(
    `${kind}://${account.join(':')}@${displayEndpoint(endpoints[0])}/${encodeURIComponent(path)}`,
  );
  url.search = Object.entries({ ...options, sslmode: sslModeOf(options) })
    .filter(([name, value]) => clientOption.test(name) && value !== 'prefer')
    .map(([name, value]) => `${name}=${encodeURIComponent(value)}`)
    .join('&');
  return url.href;
}

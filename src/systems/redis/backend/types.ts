import type { Backend } from '../../../locks/backend.ts';
import type { Cluster } from '../client/cluster.ts';
import type { RedisConnection } from '../client/connection.ts';
import type { Sentinels } from '../client/sentinel.ts';

export interface RedisBackend extends Backend {
  /** The backend's connections, which the audit also uses. */
  readonly servers: { readonly encrypted: boolean } & (
    | { readonly connection: RedisConnection; readonly sentinels?: Sentinels }
    | { readonly cluster: Cluster }
    | { readonly members: readonly { readonly connection: RedisConnection }[] }
  );
}

/** The shared dependencies of etcd lock operations. */
import type { EtcdConnection } from '../client/connection.ts';
import type { EtcdConventions } from './recognize.ts';

export interface EtcdContext {
  readonly connection: EtcdConnection;
  readonly conventions: EtcdConventions;
}

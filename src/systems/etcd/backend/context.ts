/** The shared dependencies of etcd lock operations. */
import type { EtcdConnection } from '../client/connection.ts';
import type { EtcdConventions } from './recognise.ts';

export interface EtcdContext {
  readonly connection: EtcdConnection;
  readonly conventions: EtcdConventions;
}

/** What every operation on etcd locks works with. */
import type { EtcdLink } from '../client/connection.ts';
import type { EtcdConventions } from './recognise.ts';

export interface EtcdWorld {
  readonly link: EtcdLink;
  readonly conventions: EtcdConventions;
}

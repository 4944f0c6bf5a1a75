/** The messages between fencepost and the keeper of a private network. */
import type { Endpoint } from '../../base/domain/target.ts';

/** The absolute paths of the programs that build and enter a private network. */
export type NetworkTools = Readonly<
  Record<'unshare' | 'nsenter' | 'env' | 'mount' | 'umount' | 'ip' | 'nft', string>
>;

/** The argument of the keeper, as JSON. */
export interface KeeperSettings {
  readonly tools: NetworkTools;
  /** For the files that are mounted in the network. The keeper removes it when it ends. */
  readonly folder: string;
  /** The inode of the network namespace of fencepost. */
  readonly outerNamespace: number | undefined;
}

/** Shows `source` at `target`, only inside the network. */
export interface BindMount {
  readonly source: string;
  readonly target: string;
  /** Otherwise, a target that does not exist is left out. */
  readonly isRequired: boolean;
}

/** What the kernel has seen in a network. Each host is the name that was looked up, if any. */
export interface Attempts {
  /** The TCP addresses that refused a connection. */
  readonly refused: readonly Endpoint[];
  /** The TCP addresses that accepted one. */
  readonly served: readonly Endpoint[];
  readonly datagrams: readonly Endpoint[];
}

export type KeeperRequest =
  /** The reply carries a server. Port 0 stands for every port, and the host `*` for every other host. */
  | { readonly verb: 'listen'; readonly at: Endpoint }
  /** The reply carries a socket, or nothing if the host is not the network's own. */
  | { readonly verb: 'connect'; readonly to: Endpoint }
  /** The address that the client of a listener for every port has asked for. */
  | { readonly verb: 'destination'; readonly clientPort: number }
  | { readonly verb: 'attempts' }
  | { readonly verb: 'mount'; readonly mounts: readonly BindMount[] }
  /** Kills every other process in the network. */
  | { readonly verb: 'clear' };

export interface KeeperReply {
  /** That of the request. 0 announces that the network is ready. */
  readonly id: number;
  readonly value?: unknown;
  readonly error?: { readonly code: string; readonly message: string };
}

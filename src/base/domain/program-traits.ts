/** How programs refer to the servers of one topology. `test init --detect` reads these traits. */

/** What a variable says about a server. */
export type AddressField =
  | 'url'
  | 'host'
  | 'port'
  | 'user'
  | 'password'
  | 'database'
  | 'ssl'
  | 'path';

/** What the latest bytes of a client have shown, or the reply that makes it go on. */
export type SniffStep = { readonly kind: string } | { readonly reply: string };

export interface ProgramTraits {
  /** A `cache` is also the guess for a broker or a queue. A `lock-service` cannot be a dependency. */
  readonly role: 'database' | 'cache' | 'lock-service';
  /** If a program has several servers, the lowest rank is tried as its lock service first. */
  readonly lockRank: number;
  /** The variable that a hint suggests for its address. */
  readonly usualVariable: string;
  /** The settings that follow the host and the port to a temporary server. */
  readonly settings: readonly AddressField[];
  /** Matches the name of a client library. */
  readonly drivers?: RegExp;
  /** Matches what only its dumps or its SQL dialect contain. */
  readonly dialect?: RegExp;
  /** The variables that its clients read by default. */
  readonly customaryVariables?: readonly string[];
  /** Its clients take a missing port from one of those variables. */
  readonly readsPortVariable?: true;
  /** Every client takes a list of servers. */
  readonly takesList?: true;
  /** Its temporary server accepts any password. */
  readonly acceptsAnyPassword?: true;
  /** Matches a path that is no secret, if that differs from the base path of an API. */
  readonly harmlessPath?: RegExp;
  /** The JDBC drivers that do not accept `${NAME.jdbcUrl}`. */
  readonly otherJdbcDrivers?: readonly string[];
  /** A program with this many addresses of such a server takes a majority of them, as this kind of lock service. */
  readonly quorum?: { readonly kind: string; readonly minServers: number };
  /** Tells the topologies of one product apart by what a client sends. @param bytes as Latin-1 */
  readonly sniff?: (bytes: string) => SniffStep;
  /**
   * Tells the topologies of one product apart.
   * @param words the name of the variable, and the scheme of its value
   */
  topologyOf?(words: string, ports: readonly number[]): string;
}

/** Single keys on the user's lock service, so that a test can restore those that it has created. */
import type { WireRequest } from '../proxy/wire.ts';

export interface KeyState {
  /** Changes with the content and with the expiry. */
  readonly digest: string;
  /** The number of its members, if it is a collection. */
  readonly size?: number;
  /** The number of writes since it was absent, if the server counts them. */
  readonly version?: number;
  readonly expires: boolean;
  /** It holds an integer, or numbers its children. Fencing tokens may come from it. */
  readonly mayCount: boolean;
}

/** The content of a key, as `serial` compares it. */
export interface KeyTable {
  readonly name: string;
  readonly record: string;
  readonly rows: readonly Readonly<Record<string, string | null>>[];
  /** It has no TTL. */
  readonly persists: boolean;
}

export interface KeyUse {
  /** The keys that a request may create or change, once for each write. */
  readonly written: readonly string[];
  /** Those whose state it may change, but which it does not write. */
  readonly affected?: readonly string[];
  /** A blocking request: the key to which it moves a member. */
  readonly destination?: string | undefined;
}

/** One server, or the servers that share their keys. Every request rejects with a `FencepostError`. */
export interface KeyAccess {
  useOf(request: WireRequest): KeyUse;
  /** Present if the creation of a key changes the state of another. */
  parentOf?(key: string): string;
  /** The key as the user knows it. */
  nameOf(key: string): string;
  /** Reads no content, because the key of another client can be large. */
  exists(key: string): Promise<boolean>;
  /** @returns undefined if it is absent, or `too-large` if its content was not read */
  read(key: string): Promise<KeyState | 'too-large' | undefined>;
  /** Present if `serial` covers the system. @returns undefined if it is absent or too large */
  readTable?(key: string): Promise<KeyTable | undefined>;
  /** @returns undefined if `replace` could not create it again */
  copy(key: string): Promise<Uint8Array | undefined>;
  /**
   * Writes a copy, or without one deletes the key. It does so only if the key is still as it was read.
   * @param digest undefined if it was absent
   * @returns whether it wrote
   */
  replace(key: string, digest: string | undefined, copy?: Uint8Array): Promise<boolean>;
}

export interface KeyConnection {
  /** One for each independent server, in the order of the target. Absent for a database. */
  readonly keys?: readonly KeyAccess[];
  close(): Promise<void>;
}

export function isInteger(value: string): boolean {
  return /^-?\d+$/.test(value);
}

/** What the operating system reports about other processes. */
import type { Endpoint } from '../../domain/target.ts';

export interface TcpSocket {
  readonly localPort: number;
  /** Undefined if it listens. */
  readonly remote: Endpoint | undefined;
  readonly isEstablished: boolean;
  /** It has bytes or, if it listens, connections that no process has taken. */
  readonly hasUnread: boolean;
}

export type Pids = readonly number[];
export type SocketReader = (pids: Pids) => readonly TcpSocket[] | undefined;

/** Undefined means that the system did not answer. An empty list means that there is none. */
export interface ProcessTable {
  all(): Pids | undefined;
  childrenOf(pid: number): Pids | undefined;
  withDescendants(pids: Pids): Pids | undefined;
  /** Whether a thread of these or their descendants runs, or waits for a processor or a disk. */
  isRunnable(pids: Pids): boolean | undefined;
  /** Those whose environment contains the text. Default: of all processes. */
  withVariable(text: string, pids?: Pids): Pids | undefined;
  /** The processes must share one network namespace. It need not be ours. */
  sockets(pids: Pids): readonly TcpSocket[] | undefined;
  /** The returned reader answers several questions about one moment. */
  socketSnapshot(): SocketReader;
  /** The returned reader may list nothing if no socket is new since its last call. */
  socketSampler(): SocketReader;
  /** Polls the processes and their descendants. @returns a function that ends the watch */
  watchSockets(roots: () => Pids, onSockets: (sockets: readonly TcpSocket[]) => void): () => void;
  /** What it may have missed so far. Each completes "Not checked:". */
  blindSpots(): readonly string[];
}

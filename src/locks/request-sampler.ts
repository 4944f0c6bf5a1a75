/** Observes the commands that other clients send to a server. That costs the server, so it runs only on request. */
import { GuardRefused } from '../base/domain/errors.ts';
import type { Text } from '../base/domain/text.ts';
import type { LockSnapshot } from './model/lock.ts';
import type { LockRequests } from './model/requests.ts';

export const maxSampleMs = 60_000;
/** A sample of one server ends when it has read this much. */
export const maxSampleBytes = 16 * 1024 * 1024;

/** A record that clients keep asking for. It need not be recognized as a lock. */
export interface WantedRecord {
  readonly name: Text;
  readonly ttlMs: number | undefined;
  /** The object that `requestsFor` returns for a lock in this record. */
  readonly requests: LockRequests;
}

/** It holds names, commands and counts, and no value of any record. */
export interface RequestSample {
  readonly sampledMs: number;
  /** Why it ended early, or left out a server. */
  readonly gaps: readonly string[];
  readonly wanted: readonly WantedRecord[];
  requestsFor(lock: LockSnapshot): LockRequests;
}

export interface RequestSampler {
  /** Whether a sample has `LockRequests.takers`. */
  readonly seesGrants: boolean;
  /**
   * Measures the load, and returns a sentence about what a sample would cost the server.
   * @throws {GuardRefused} `sample-refused` if a sample could hurt the server, or is not possible
   */
  cost(signal: AbortSignal): Promise<string>;
  /**
   * @param onStart called when every later command will be in the sample
   * @throws {GuardRefused} like `cost`
   */
  run(forMs: number, signal: AbortSignal, onStart?: () => void): Promise<RequestSample>;
}

export function sampleRefused(server: string, reason: string, remedy?: string): GuardRefused {
  return new GuardRefused(`refused to sample ${server}: ${reason}`, {
    code: 'sample-refused',
    hint: `${remedy === undefined ? '' : `${remedy}, or `}run the command without --sample`,
  });
}

export function byteLimitGap(server: string): string {
  return `the sample of ${server} ended early, at its limit of ${maxSampleBytes / 2 ** 20} MiB`;
}

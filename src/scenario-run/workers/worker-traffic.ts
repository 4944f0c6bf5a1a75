/** Tracks the requests that a worker sends through its lock service proxies, excluding probes. */
export class WorkerTraffic {
  /** Monotonic time of the latest request that was not dropped by a cut. */
  lastRequestAtNs = 0n;
  readonly #unseenTokens = new Set<string>();

  /** Starts looking for an owner token. Call it before the worker receives the token. */
  expectToken(owner: string): void {
    this.#unseenTokens.add(owner);
  }

  /** Whether the worker received this token, but no request has contained it. */
  lacksToken(owner: string): boolean {
    return this.#unseenTokens.has(owner);
  }

  recordRequest({ buffer, byteOffset, byteLength }: Uint8Array): void {
    this.lastRequestAtNs = process.hrtime.bigint();
    const request = Buffer.from(buffer, byteOffset, byteLength);
    for (const owner of this.#unseenTokens) {
      if (request.includes(owner)) this.#unseenTokens.delete(owner);
    }
  }
}

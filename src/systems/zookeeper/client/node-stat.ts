/** Node metadata, 64-bit fields as bigint. */
export interface NodeStat {
  readonly czxid: bigint;
  readonly pzxid: bigint;
  readonly ctimeMs: number;
  readonly version: number;
  readonly cversion: number;
  /** 0n for persistent nodes. */
  readonly ephemeralOwner: bigint;
  readonly dataLength: number;
  readonly numChildren: number;
}

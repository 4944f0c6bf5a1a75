/** The lines of a recording, as a reader validates them. A recorder does not load this. */
import { z } from 'zod';
import { decimal, lockState as state, text, timestamp } from '../captures/lock-shape.ts';
import { recordingFormat, recordingVersion } from './recording-format.ts';

const milliseconds = z.number();

/** Fields common to all lines. `seq` is per recorder. */
const line = { recorder: text, seq: z.int().nonnegative(), at: timestamp };

const header = z.object({
  ...line,
  kind: z.literal('recorder'),
  format: z.literal(recordingFormat),
  schemaVersion: z.literal(recordingVersion),
  tool: text,
  targets: z.array(text),
  pattern: text.exactOptional(),
  everyMs: milliseconds.exactOptional(),
  /** Only the last holders of each lock follow, and `at` is the time of the recorder's last line. */
  excerpt: z.literal(true).exactOptional(),
});
/** A heartbeat: the recorder observed no change since its last line. */
const alive = z.object({ ...line, kind: z.literal('alive') });
/** The recorder shut down cleanly. */
const stopped = z.object({ ...line, kind: z.literal('stopped') });
/** Counts lines lost because the disk was full or the file was unavailable. */
const dropped = z.object({ ...line, kind: z.literal('dropped'), lines: z.int(), reason: text });

const gap = z.object({
  ...line,
  kind: z.literal('gap'),
  target: text,
  lostMs: milliseconds,
  reason: text,
});

/** From now on, the server reports every write to locks with these prefixes. Others are polled. */
const tracking = z.object({
  ...line,
  kind: z.literal('tracking'),
  target: text,
  prefixes: z.array(text),
  complete: z.boolean(),
  problem: text.optional(),
});

/** From now on, the cluster with these IDs answers at the target. */
const cluster = z.object({
  ...line,
  kind: z.literal('cluster'),
  target: text,
  lineage: z.array(text),
});

const lock = {
  ...line,
  target: text,
  lock: text,
  convention: text,
  afterGap: z.boolean(),
};
const ended = z.enum(['before-its-lease', 'lease-may-have-ended', 'unknown']);
/** JSON omits undefined properties. */
const maybe = <T>(value: z.ZodType<T>): z.ZodType<T | undefined> => value.optional();
const token = maybe(decimal);
const expired = maybe(z.literal(true));
const owners = z.array(text);

const lockChanges = [
  z.object({ ...lock, kind: z.literal('seen'), state, owners, fence: token }),
  z.object({ ...lock, kind: z.literal('taken'), owner: text, fence: token }),
  z.object({ ...lock, kind: z.literal('retaken'), owner: text, fence: token, oldFence: token }),
  z.object({
    ...lock,
    kind: z.literal('handed-over'),
    oldOwner: text,
    oldFence: token,
    owner: text,
    fence: token,
    ended,
    expired,
  }),
  z.object({ ...lock, kind: z.literal('freed'), oldOwner: text, oldFence: token, ended, expired }),
  z.object({ ...lock, kind: z.literal('rewritten'), owner: text, writes: z.int() }),
  z.object({ ...lock, kind: z.literal('missed'), writes: maybe(z.int()), tokens: token }),
  z.object({ ...lock, kind: z.literal('no-ttl'), owners }),
  z.object({ ...lock, kind: z.literal('state'), oldState: state, state }),
  z.object({
    ...lock,
    kind: z.literal('renewed'),
    ttlMs: milliseconds,
    lowestTtlMs: milliseconds,
    everyMs: maybe(milliseconds),
  }),
  z.object({
    ...lock,
    kind: z.literal('renewal-missed'),
    ttlMs: milliseconds,
    sinceMs: milliseconds,
    everyMs: milliseconds,
  }),
  z.object({
    ...lock,
    kind: z.literal('ttl-near-end'),
    ttlMs: milliseconds,
    fullMs: milliseconds,
  }),
  z.object({
    ...lock,
    kind: z.enum(['fence-fell', 'fence-repeated', 'fence-jumped']),
    fence: decimal,
    owner: maybe(text),
    oldFence: decimal,
    oldOwner: maybe(text),
  }),
] as const;

export const recordingLine = z.discriminatedUnion('kind', [
  header,
  alive,
  stopped,
  dropped,
  gap,
  tracking,
  cluster,
  ...lockChanges,
]);

export type RecordingLine = z.output<typeof recordingLine>;
export type RecordedLockLine = z.output<(typeof lockChanges)[number]>;

export function isLockLine(found: RecordingLine): found is RecordedLockLine {
  return 'lock' in found;
}

/**
 * The `ls --save` format is JSON Lines: a header, one line per lock, and an end line to detect
 * truncation. Targets are stored without passwords.
 */
import { z } from 'zod';
import type { CaptureEnd, CaptureFacts } from '../../locks/model/capture.ts';
import { knownShape, lockShape, text, timestamp } from './lock-shape.ts';

export const captureFormat = 'fencepost-capture';
export const captureVersion = 1;

export const headerShape: z.ZodType<CaptureFacts> = z.object({
  kind: z.literal('header'),
  format: z.literal(captureFormat),
  schemaVersion: z.literal(captureVersion),
  takenAt: timestamp,
  tool: text,
  query: z.object({
    pattern: text.exactOptional(),
    lockPatterns: z.array(text),
    all: z.boolean(),
    stuck: z.boolean().exactOptional(),
    table: text.exactOptional(),
    conventions: z.array(text).exactOptional(),
  }),
  targets: z
    .array(
      z.object({
        display: text,
        backend: text,
        version: knownShape(text),
        topology: knownShape(text),
        clusterId: knownShape(text),
      }),
    )
    .min(1),
});

const targetIndex = z.int().nonnegative();
const count = z.int().nonnegative();

export const lockLineShape = z.object({
  kind: z.literal('lock'),
  target: targetIndex,
  lock: lockShape,
});

export const endShape: z.ZodType<CaptureEnd> = z.object({
  kind: z.literal('end'),
  locks: count,
  isSelection: z.boolean().exactOptional(),
  tallies: z.array(
    z.object({
      target: targetIndex,
      read: count,
      others: count,
      hidden: count,
      holes: z.array(text),
    }),
  ),
});

/** The requests and replies of the lease table. */
import { z } from 'zod';

/**
 * Each step is one conditional statement that uses the database clock. The steps after `clean` are
 * deliberately unsafe variants for controls.
 */
export const leaseSteps = [
  'take',
  'take-anyway',
  'confirm',
  'renew',
  'release',
  'look',
  'time',
  'grants',
  'remove',
  'clean',
  'take-same-fence',
  'take-numbered',
  'take-without-expiry',
  'set-expiry',
  'renew-anyone',
  'renew-without-expiry',
  'renew-or-take',
  'release-anyone',
] as const;
export type LeaseStep = (typeof leaseSteps)[number];

export const leaseRequest = z.object({
  kind: z.literal('lease'),
  requestId: z.string().regex(/^[\w./:@+-]{1,200}$/, 'use only letters, digits and ./:@+-_'),
  step: z.enum(leaseSteps),
  /** The lock name, or a name prefix for `clean`. */
  name: z.string().max(500),
  owner: z.string().max(500).optional(),
  leaseMs: z.int().nonnegative().optional(),
  /** The previously issued fencing token, for `take-numbered`. */
  fence: z
    .string()
    .regex(/^\d{1,19}$/)
    .optional(),
});
export type LeaseRequest = z.infer<typeof leaseRequest>;

/** Rows as text (none if the condition was not met), a definite error, or an unknown outcome. */
export const leaseReply = z.union([
  z.object({
    requestId: z.string(),
    rows: z.array(z.record(z.string(), z.string().nullable())),
  }),
  z.object({
    requestId: z.string(),
    code: z.enum(['sql-error', 'commit-unknown']),
    error: z.string(),
  }),
]);
export type LeaseTableReply = z.infer<typeof leaseReply>;

/** What lock clients ask of the lease table, and what it answers. */
import { z } from 'zod';

/**
 * Each is one conditional statement, decided by the database and its clock. Those after `clean` are
 * for controls: what careless programs send instead.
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
  requestId: z.string().regex(/^[\w./:@+-]{1,200}$/, 'letters, digits and ./:@+-_'),
  step: z.enum(leaseSteps),
  /** Of the lock; for `clean` what its name begins with. */
  name: z.string().max(500),
  owner: z.string().max(500).optional(),
  leaseMs: z.int().nonnegative().optional(),
  /** The number that `take-numbered` was given before. */
  fence: z
    .string()
    .regex(/^\d{1,19}$/)
    .optional(),
});
export type LeaseRequest = z.infer<typeof leaseRequest>;

/** Rows as text: none where the condition was not met. Or nothing was done, or nobody knows. */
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
export type LeaseReply = z.infer<typeof leaseReply>;

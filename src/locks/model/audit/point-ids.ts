/** The points of the pre-release checklist. */

export const pointIds = [
  'scope',
  'writers',
  'waiting',
  'ttl',
  'owner',
  'isolation',
  'failover',
  'fence-checked',
  'fence-source',
  'idempotence',
  'alternatives',
  'fault-tests',
] as const;
export type PointId = (typeof pointIds)[number];

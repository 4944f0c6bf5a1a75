/** Builds an etcd convention from a custom description: one key, or a queue of leased keys. */
import type { Text } from '../../../base/domain/text.ts';
import type { Decoded } from '../../../locks/conventions/convention.ts';
import { decodeKey, decodeQueue, queueOf } from './queue.ts';
import { readOwner, withOwners } from '../../../locks/conventions/custom/owner.ts';
import { matchTemplate } from '../../../locks/conventions/custom/template.ts';
import type { EtcdConvention, EtcdRecord, CustomEtcd } from './types.ts';

export function customEtcd(description: CustomEtcd): EtcdConvention {
  const { id, title, confidence, type, warnings, neverRelease } = description;
  return {
    id,
    title,
    system: 'etcd',
    renewal: 'unknown',
    recognises: type === 'queue' ? `${description.key.source}/<lease id>` : description.key.source,
    layout: type === 'queue' ? 'prefix' : 'key',
    warnings,
    ...(neverRelease === undefined ? {} : { forbidden: neverRelease }),
    matches: (record) =>
      matchTemplate(description.key, record.name) !== undefined && fits(description, record)
        ? confidence
        : undefined,
    fits: (record) => fits(description, record),
    decode: (record) => decode(description, record),
  };
}

function fits({ type, owner }: CustomEtcd, record: EtcdRecord): boolean {
  if (record.keys.length === 0) return false;
  // Mutex contenders have no value, so the lease ID in the name is the owner.
  if (type === 'queue') return record.keys.every((one) => queueOf(one) === record.name);
  const [only, ...others] = record.keys;
  return (
    others.length === 0 && only?.key === record.name && readOwner(owner, only.value) !== undefined
  );
}

function decode({ type, owner }: CustomEtcd, record: EtcdRecord): Decoded {
  const valueAt = (name: Text): Text | undefined =>
    record.keys.find(({ key }) => key === name)?.value;
  const decoded =
    type === 'queue'
      ? decodeQueue(record)
      : decodeKey(record, record.keys[0]?.value ?? record.name, {
          kind: 'unknown',
          reason: 'this lock format does not record waiters',
        });
  return withOwners(decoded, owner, valueAt);
}

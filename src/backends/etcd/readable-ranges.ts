/** Finds the key ranges that the account's roles may read. */
import type { EtcdLink } from '../../clients/etcd/link.ts';
import { FencepostError, PermissionError } from '../../domain/errors.ts';
import { bytesToText } from '../../domain/text.ts';
import { permissionsOf, rangeOf, reads } from './audit-application.ts';
import { endOf, everyKey, prefixRange, type KeyRange } from './key-range.ts';

/** Sorted and disjoint. Undefined if the account may read every key, or no readable range is known. */
export async function restrictedRanges(
  link: EtcdLink,
  signal: AbortSignal,
): Promise<readonly KeyRange[] | undefined> {
  const name = link.username;
  if (name === undefined || !(await isRestricted(link, signal))) return undefined;
  const ranges: KeyRange[] = [];
  try {
    const { roles } = await link.read((api, how) => api.auth.userGet({ name }, how), { signal });
    for (const role of roles)
      ranges.push(...(await permissionsOf(link, role, signal)).filter(reads).map(rangeOf));
  } catch (error) {
    if (error instanceof PermissionError) return undefined;
    throw error;
  }
  return ranges.length === 0 ? undefined : union(ranges);
}

export function formatRange({ from, end }: KeyRange): string {
  const start = bytesToText(from);
  if (end === undefined) return start;
  if (Buffer.compare(end, prefixRange(from).end ?? from) === 0) return `${start}*`;
  return endOf({ from, end }) === undefined ? `from ${start}` : `${start} to ${bytesToText(end)}`;
}

async function isRestricted(link: EtcdLink, signal: AbortSignal): Promise<boolean> {
  const request = { key: Buffer.of(0), range_end: Buffer.of(0), limit: 1, keys_only: true };
  try {
    await link.read((api, how) => api.kv.range(request, how), { signal });
    return false;
  } catch (error) {
    if (error instanceof FencepostError && error.code === 'permission-denied') return true;
    throw error;
  }
}

function union(ranges: readonly KeyRange[]): readonly KeyRange[] {
  const merged: KeyRange[] = [];
  for (const range of [...ranges].sort((a, b) => Buffer.compare(a.from, b.from))) {
    const last = merged.at(-1);
    const end = endOf(range);
    if (last === undefined || endsBefore(last, range.from)) merged.push(range);
    else if (end === undefined || endsBefore(last, end)) {
      merged[merged.length - 1] = { from: last.from, end: end ?? everyKey.end };
    }
  }
  return merged;
}

function endsBefore(range: KeyRange, key: Uint8Array): boolean {
  const end = endOf(range);
  return end !== undefined && Buffer.compare(end, key) < 0;
}

/**
 * Recognizes a version 1 UUID, and extracts its MAC address.
 * @see RFC 9562, section 5.1
 */
import type { OwnerPlace } from '../model/holder.ts';
import { known, unknown, type Known } from '../../base/domain/known.ts';
import { stringToText } from '../../base/domain/text.ts';

/**
 * Matches the 32 hex digits of a version 1 UUID from 2011 to 2039 by version, variant and high time
 * bits. The time bits reduce false matches of random values from 1 in 64 to 1 in 8192.
 */
export const timeUuidHex = /^[0-9a-f]{12}11[ef][0-9a-f][89ab][0-9a-f]{15}$/;

/** Returns the UUID's MAC address, unless its node field is random. */
export function machineOf(hex: string): Known<OwnerPlace> {
  if (!/^[0-9a-f]{12}1[0-9a-f]{19}$/.test(hex))
    return unknown('the owner value is not a time-based UUID, so it contains no MAC address');
  const node = hex.slice(20).match(/[0-9a-f]{2}/g) ?? [];
  if ((Number.parseInt(node[0] ?? '1', 16) & 1) === 1) {
    return unknown('the UUID contains no MAC address');
  }
  return known({ host: stringToText(`MAC ${node.join(':')}`), source: 'value (UUID)' });
}

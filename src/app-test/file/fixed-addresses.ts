/** The key `at`: the addresses that a program already uses for a server. */
import { z } from 'zod';
import { addressPattern } from '../../base/domain/server-addresses.ts';
import { displayEndpoint } from '../../base/domain/target.ts';
import { lockChannel } from '../../chaos/model/app-report.ts';
import { endpointOf } from '../../chaos/services/services.ts';
import { oneOrMore } from './shapes.ts';

export interface FixedAddress {
  /** `HOST:PORT`, or the path of a Unix socket. */
  readonly address: string;
  /** The program begins each connection with a TLS handshake. */
  readonly isTls: boolean;
}

const origin = /^(?:https?|rediss):\/\/[^/?#@\s]+\/?$/i;
const defaultPorts: Record<string, number> = { 'http:': 80, 'https:': 443, 'rediss:': 6379 };

function isFixedAddress(text: string): boolean {
  if (origin.test(text)) return URL.canParse(text);
  const port = Number(addressPattern.exec(text)?.[3]);
  return /^\/[^\0]+$/.test(text) || (port > 0 && port < 65_536);
}

const spelling =
  'write HOST:PORT, https://HOST without a path, or the absolute path of a Unix socket, such as localhost:5432';

export const atShape = oneOrMore(z.string().refine(isFixedAddress, spelling), spelling)
  .optional()
  .describe(
    'Where the program already looks for this server: HOST:PORT, https://HOST or the path of a Unix socket. A list has one for each server.',
  );

export function fixedAddressOf(text: string): FixedAddress {
  if (!origin.test(text)) return { address: text, isTls: false };
  const url = new URL(text);
  const endpoint = endpointOf(url, defaultPorts[url.protocol] ?? 0);
  return { address: displayEndpoint(endpoint), isTls: url.protocol !== 'http:' };
}

interface Placed {
  readonly at?: readonly string[] | undefined;
}

/** By channel, for the lock service and each dependency. */
export function fixedAddresses(file: {
  readonly lock: Placed;
  readonly dependencies: Readonly<Record<string, Placed>>;
}): ReadonlyMap<string, readonly FixedAddress[]> {
  return new Map(
    Object.entries({ [lockChannel]: file.lock, ...file.dependencies }).map(
      ([channel, { at = [] }]) => [channel, at.map(fixedAddressOf)],
    ),
  );
}

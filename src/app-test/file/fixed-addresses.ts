/** The key `at`: the addresses that a program already uses for a server. */
import { z } from 'zod';
import { addressPattern } from '../../base/domain/server-addresses.ts';
import { displayEndpoint } from '../../base/domain/target.ts';
import type { FileProblem } from '../../base/platform/files/yaml-source.ts';
import { lockChannel } from '../../chaos/model/app-report.ts';
import { endpointOf } from '../../chaos/services/services.ts';
import { oneOrMore } from './shapes.ts';
import type { Variables } from './templates.ts';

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

/** One address can lead to only one server. */
export function* fixedAddressProblems(
  file: Parameters<typeof fixedAddresses>[0] & {
    readonly app: { readonly port?: number | undefined };
  },
): Iterable<FileProblem> {
  const taken =
    file.app.port === undefined
      ? []
      : [{ owner: 'app.port', address: `localhost:${file.app.port}` }];
  for (const [channel, addresses] of fixedAddresses(file)) {
    const path = channel === lockChannel ? [channel, 'at'] : ['dependencies', channel, 'at'];
    for (const { address } of addresses) {
      const earlier = taken.find((one) => isSameAddress(one.address, address));
      if (earlier !== undefined) {
        const message = `${address} is already the address of ${earlier.owner}`;
        yield {
          path,
          message,
          hint: 'keep it in one place; one server can hold both the lock and the data',
        };
      }
      taken.push({ owner: `"${channel}"`, address });
    }
  }
}

/** For a request that fencepost sends itself. At a fixed address, it would reach the user's own server. */
export function urlOutsideNetwork(
  text: string,
  file: Parameters<typeof fixedAddresses>[0],
  variables: Variables,
): string {
  if (!URL.canParse(text)) return text;
  const { origin: own, pathname, search } = new URL(text);
  const wanted = fixedAddressOf(own).address;
  const [channel] =
    [...fixedAddresses(file)].find(([, all]) =>
      all.some(({ address }) => isSameAddress(address, wanted)),
    ) ?? [];
  if (channel === undefined) return text;
  const server = variables[`${channel}.url`] ?? `http://${variables[`${channel}.hosts`] ?? ''}`;
  return new URL(server).origin + pathname + search;
}

export function isSameAddress(a: string, b: string): boolean {
  const comparable = (text: string): string =>
    text.startsWith('/') ? text : text.toLowerCase().replace(/^127\.0\.0\.1:/, 'localhost:');
  return comparable(a) === comparable(b);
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

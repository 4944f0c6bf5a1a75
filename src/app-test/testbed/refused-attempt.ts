/** An attempt that a private network has refused, with the lines of the file that can answer it. */
import { databaseOnPort, productName } from '../../base/domain/database-addresses.ts';
import {
  addressListLine,
  coversEndpoint,
  endpointOfPattern,
} from '../../base/domain/server-addresses.ts';
import { stringToText } from '../../base/domain/text.ts';
import { isSocketPath } from '../../chaos/network/network.ts';
import { refusalsText, type Refusal } from '../../chaos/network/refusals.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import { systemsFor } from '../../chaos/services/services.ts';
import { dependencyTypes } from '../file/dependencies.ts';
import { outsideAddresses } from './outside-addresses.ts';
import type { ServersRequest } from './servers.ts';
import { declaredServers } from './undeclared-text.ts';

type Request = Pick<ServersRequest, 'file' | 'systems' | 'lockSystem' | 'env'>;

const smtpPorts = [25, 587, 1025, 2525];
const httpsPorts = [443, 8443];

export class RefusedAttempt extends Inconclusive {
  readonly refusals: readonly [Refusal, ...Refusal[]];

  constructor(refusals: readonly [Refusal, ...Refusal[]], request: Request) {
    super(
      'proxy-bypassed',
      `the program or a step tried to reach ${refusalsText(refusals)}. Nothing was sent there`,
      remedyLines(refusals, request).join('\n'),
    );
    this.refusals = refusals;
  }
}

/** The type of database that its port or the name of its socket suggests. */
export function usualDatabaseAt(address: string): string | undefined {
  return isSocketPath(address)
    ? productName(address)
    : databaseOnPort(endpointOfPattern(address).port);
}

/** A variable may also show that. */
export function likelyDatabaseAt(address: string, { file, env }: Request): string | undefined {
  const wanted = endpointOfPattern(address);
  const named = outsideAddresses(file, env).find(
    ({ isDatabase, endpoint }) =>
      isDatabase && wanted.port !== 0 && coversEndpoint(wanted, endpoint),
  );
  return named?.type ?? usualDatabaseAt(address);
}

/** The `type` and the `at` of the stub that its port suggests. */
function usualStubAt(address: string): { type: 'http' | 'smtp'; at: string } {
  const { port } = endpointOfPattern(address);
  if (smtpPorts.includes(port)) return { type: 'smtp', at: address };
  const at = httpsPorts.includes(port) ? `https://${address.replace(/:443$/, '')}` : address;
  return { type: 'http', at };
}

function remedyLines(refusals: readonly [Refusal, ...Refusal[]], request: Request): string[] {
  const { allowAddresses, refuseAddresses = [] } = request.file;
  const [{ address, transport, wasAllowed, protocol }] = refusals;
  const database = wasAllowed ? protocol : likelyDatabaseAt(address, request);
  const expected = [
    'If the program can do without it, write at the top level of the file:',
    `  ${addressListLine('refuseAddresses', [...refuseAddresses, ...refusals.map((one) => one.address)])}`,
  ];
  if (transport === 'udp') return expected;
  if (database !== undefined) return [...databaseLines(address, database, request), ...expected];
  const { type, at } = usualStubAt(address);
  const { port } = endpointOfPattern(address);
  const isMember = request.file.lock.at?.some((one) => one.endsWith(`:${port}`)) === true;
  return [
    ...(isMember ? ['If it is a further server of the lock service, add it to lock.at.'] : []),
    'To answer its requests with a stub, write under "dependencies":',
    `  ${type === 'smtp' ? 'mail' : 'api'}: { type: ${type}, at: ${quoted(at)} }`,
    'If the test may use that server as it is, write at the top level of the file:',
    `  ${addressListLine('allowAddresses', [...allowAddresses, address])}`,
    ...expected,
  ];
}

/** A database is never an allowed address, because only a dependency passes the write check. */
export function databaseLines(address: string, type: string, request: Request): readonly string[] {
  const at = `at: ${quoted(address)}`;
  const declared = declaredServers(request).find((one) => one.type === type);
  const isUsers = request.file.dependencies[declared?.name ?? '']?.url !== undefined;
  if (declared !== undefined && isUsers && systemsFor(request.systems, 'sql').includes(type))
    return [
      `To use your database "${declared.name}", pass \${${declared.name}.url} in app.env or app.files.`,
    ];
  if (declared !== undefined)
    return [`To put the server of "${declared.name}" there, add to "${declared.name}":`, `  ${at}`];
  if (dependencyTypes(request.systems).includes(type)) {
    return [
      'To put a temporary server there, write under "dependencies":',
      `  ${type}: { type: ${type}, ${at} }`,
      'To use your own server instead, give that dependency a "url" in place of "at", and pass its template to the program.',
    ];
  }
  if (request.systems.has(type))
    return ['To put the lock service there, write:', `  lock: { system: ${type}, ${at} }`];
  return [
    'To start a server of your own there, write under "dependencies":',
    `  ${type}: { type: process, command: 'SERVER --port \${${type}.port}', ${at} }`,
  ];
}

function quoted(text: string): string {
  return `'${stringToText(text).replaceAll("'", "''")}'`;
}

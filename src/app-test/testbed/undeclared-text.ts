/** The lines of an application file that replace or allow an undeclared address. */
import { allowAddressesLine, patternOf } from '../../base/domain/server-addresses.ts';
import { displayEndpoint, type Endpoint } from '../../base/domain/target.ts';
import { lockChannel } from '../../chaos/model/app-report.ts';
import { systemsFor } from '../../chaos/services/services.ts';
import type { OutsideAddress } from './outside-addresses.ts';
import type { ServersRequest } from './servers.ts';

type Request = Pick<ServersRequest, 'file' | 'systems' | 'lockSystem' | 'isDetection'>;

/** Such as `PAYMENTS_URL in .env points to the https server pay.example:443`. */
export function addressText({ variable, source, type, endpoint }: OutsideAddress): string {
  const address = endpoint.port === 0 ? endpoint.host : displayEndpoint(endpoint);
  return `${variable} in ${source} points to the ${type} server ${address}`;
}

/** @param sources the variables that hold these addresses, if they are known */
export function remedyText(
  request: Request,
  endpoints: readonly Endpoint[],
  sources: readonly OutsideAddress[],
): string {
  if (request.isDetection === true)
    return `Make the program take that address from an environment variable, and name the variable in .env.example. If the program may use that server, add --allow-address '${[...new Set(endpoints.map(patternOf))].join(',')}'.`;
  const replacements = new Set(sources.flatMap((one) => replacementLines(one, request)));
  return [
    ...(replacements.size === 0
      ? ['Declare the server under "dependencies", and pass its address in app.env.']
      : ['To replace it, write under app.env:', ...replacements]),
    'If the test may use that server as it is, write at the top level of the file:',
    `  ${allowAddressesLine(request.file.allowAddresses, endpoints)}`,
  ].join('\n');
}

/** An empty value would make many programs fall back on `.env`, or on a default. */
function replacementLines(address: OutsideAddress, request: Request): readonly string[] {
  const { variable, value, type, isDatabase } = address;
  // An empty DSN switches Sentry off, and one without a key makes its client crash.
  if (variable.endsWith('SENTRY_DSN')) return [`  ${variable}: ''`];
  const name = isDatabase ? declaredServerFor(type, request) : undefined;
  const of = (field: string, otherwise: string): string =>
    name === undefined ? otherwise : `\${${name}.${field}}`;
  const scheme = /^([\w+:.-]+):\/\//.exec(value)?.[1];
  if (scheme !== undefined) {
    const url = of(scheme.startsWith('jdbc:') ? 'jdbcUrl' : 'url', `${scheme}://unused.invalid`);
    return [`  ${variable}: ${url}`];
  }
  if (value.includes(':')) return [`  ${variable}: ${of('hosts', 'unused.invalid:1')}`];
  const port = variable.replace(/HOST$/, 'PORT');
  return name === undefined || port === variable
    ? [`  ${variable}: unused.invalid`]
    : [`  ${variable}: \${${name}.host}`, `  ${port}: \${${name}.port}`];
}

function declaredServerFor(type: string, request: Request): string | undefined {
  return declaredServers(request).find((one) => isOfType(one.type, type, request))?.name;
}

/** The dependencies, and then the lock service. */
export function declaredServers({
  file,
  systems,
  lockSystem = '',
}: Request): readonly { name: string; type: string }[] {
  const lock = [...systems].find(([, { kinds }]) => kinds.includes(lockSystem));
  return [
    ...Object.entries(file.dependencies).map(([name, { type }]) => ({ name, type })),
    ...(lock === undefined ? [] : [{ name: lockChannel, type: lock[0] }]),
  ];
}

/** @param found the type of an address, which is `sql` if nothing identifies the product */
export function isOfType(declared: string, found: string, { systems }: Request): boolean {
  return declared === found || (found === 'sql' && systemsFor(systems, 'sql').includes(declared));
}

/** Finds the databases that the program could reach although the application file does not declare them. */
import type { ServersRequest } from '../../testbed/servers.ts';
import { variablesUnder } from '../../file/templates.ts';
import { outsideDatabases, type OutsideDatabase } from '../../testbed/outside-databases.ts';
import { systemsFor } from '../../../chaos/services/services.ts';
import { UsageError } from '../../../base/domain/errors.ts';
import { lockChannel } from '../../../chaos/model/app-report.ts';
import { displayEndpoint, isLoopback, type Endpoint } from '../../../base/domain/target.ts';
import { systemOf } from '../../../systems/registry.ts';

type Request = Pick<ServersRequest, 'file' | 'systems' | 'lockSystem' | 'env'>;

/**
 * @param chosen the live servers that the user chose for this test
 * @returns a description of each address
 * @throws {UsageError} the program would use such an address instead of a declared server
 */
export function strayAddresses(request: Request, chosen: readonly Endpoint[]): readonly string[] {
  const stray = outsideDatabases(request.file, request.env).filter(
    ({ overridden, endpoint }) => !overridden && !chosen.some((one) => isSame(one, endpoint)),
  );
  const databases = systemsFor(request.systems, 'sql');
  for (const [name, type] of serversNotPassed(request)) {
    const address = stray.find(
      (one) => one.type === type || (one.type === 'sql' && databases.includes(type)),
    );
    if (address === undefined) continue;
    const field = /HOST$/i.test(address.variable) ? 'host' : 'url';
    throw new UsageError(`"${name}" is never passed to the program, and ${describe(address)}`, {
      code: 'dependency-not-passed',
      hint: `The program and the setup steps would write to that server. Add to app.env: ${address.variable}: \${${name}.${field}}`,
    });
  }
  return [...new Set(stray.map(describe))];
}

function serversNotPassed({ file, lockSystem }: Request): readonly (readonly [string, string])[] {
  const passed = variablesUnder(file.app);
  return [
    ...(lockSystem === undefined ? [] : [[lockChannel, systemOf(lockSystem).id] as const]),
    ...Object.entries(file.dependencies).map(([name, { type }]) => [name, type] as const),
  ].filter(
    ([name]) =>
      !['url', 'jdbcUrl', 'hosts', 'port'].some((field) => passed.includes(`${name}.${field}`)),
  );
}

function isSame(a: Endpoint, b: Endpoint): boolean {
  return a.port === b.port && (a.host === b.host || (isLoopback(a) && isLoopback(b)));
}

function describe({ variable, source, type, endpoint }: OutsideDatabase): string {
  const address = endpoint.port === 0 ? endpoint.host : displayEndpoint(endpoint);
  return `${variable} in ${source} points to the ${type} server ${address}`;
}

/** Without isolation, refuses a test whose program could read an address that the application file does not declare. */
import { namesServer } from '../../detect/addresses.ts';
import type { ServersRequest } from '../../testbed/servers.ts';
import { variablesUnder } from '../../file/templates.ts';
import { outsideAddresses, type OutsideAddress } from '../../testbed/outside-addresses.ts';
import {
  addressText,
  declaredServers,
  isOfType,
  remedyText,
} from '../../testbed/undeclared-text.ts';
import { GuardRefused, UsageError } from '../../../base/domain/errors.ts';
import {
  coversEndpoint,
  endpointOfPattern,
  serverAddresses,
} from '../../../base/domain/server-addresses.ts';

type Request = Pick<ServersRequest, 'file' | 'systems' | 'lockSystem' | 'env' | 'isDetection'>;

/**
 * @param chosenUrls the user's servers that this test uses
 * @throws {UsageError} `dependency-not-passed`
 * @throws {GuardRefused} `undeclared-address`
 */
export function requireDeclaredAddresses(request: Request, chosenUrls: readonly string[]): void {
  const stray = forbiddenAddresses(request)
    .filter((one) => !one.overridden && isForProgram(one))
    .filter((one) => !chosenUrls.some((url) => isChosen(one, url)));
  if (stray.length === 0) return;
  requirePassed(request, stray);
  throw new GuardRefused(
    `the application file does not declare a server that the program or a step could use: ${[...new Set(stray.map(addressText))].join(', and ')}; nothing was started`,
    {
      code: 'undeclared-address',
      hint: remedyText(
        request,
        stray.map(({ endpoint }) => endpoint),
        stray,
      ),
    },
  );
}

function forbiddenAddresses({ file, env }: Request): readonly OutsideAddress[] {
  const allowed = file.allowAddresses.map(endpointOfPattern);
  return outsideAddresses(file, env).filter(
    (one) => !allowed.some((endpoint) => coversEndpoint(endpoint, one.endpoint)),
  );
}

/** Outside `.env`, most other URLs belong to tools, or are only text. `OpenNetworkWatch` notices their use. */
function isForProgram({ variable, value, source, endpoint, isDatabase }: OutsideAddress): boolean {
  if (/^(?:FENCEPOST|npm)_/.test(variable)) return false;
  if (isDatabase) return true;
  // By custom, this is the address of the program itself.
  if (variable === 'APP_URL') return false;
  return (
    !['the environment', 'app.env'].includes(source) && namesServer(variable, value, endpoint.port)
  );
}

/** The write check has counted only what the chosen account can write. */
function isChosen({ endpoint, value }: OutsideAddress, url: string): boolean {
  const userOf = (text: string): string | undefined => /:\/\/([^:@/]+)[^/]*@/.exec(text)?.[1];
  return (
    [undefined, userOf(url)].includes(userOf(value)) &&
    serverAddresses({ url }).some((one) => coversEndpoint(one.endpoint, endpoint))
  );
}

function requirePassed(request: Request, stray: readonly OutsideAddress[]): void {
  const passed = variablesUnder(request.file.app);
  for (const { name, type } of declaredServers(request)) {
    if (['url', 'jdbcUrl', 'hosts', 'port'].some((field) => passed.includes(`${name}.${field}`)))
      continue;
    const address = stray.find((one) => one.isDatabase && isOfType(type, one.type, request));
    if (address === undefined) continue;
    const field = /HOST$/i.test(address.variable) ? 'host' : 'url';
    throw new UsageError(`"${name}" is never passed to the program, and ${addressText(address)}`, {
      code: 'dependency-not-passed',
      hint: `The program and the setup steps would write to that server. Add to app.env: ${address.variable}: \${${name}.${field}}`,
    });
  }
}

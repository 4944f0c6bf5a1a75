/** Refuses a test that could not keep the program away from the servers that its file does not declare. */
import { GuardRefused } from '../../../base/domain/errors.ts';
import { coversEndpoint, endpointOfPattern } from '../../../base/domain/server-addresses.ts';
import { stringToText } from '../../../base/domain/text.ts';
import { noIsolation, requireNetworkSupport } from '../../../chaos/network/tools.ts';
import { fixedAddresses } from '../../file/fixed-addresses.ts';
import { outsideAddresses } from '../../testbed/outside-addresses.ts';
import { databaseLines, usualDatabaseAt } from '../../testbed/refused-attempt.ts';
import type { ServersRequest } from '../../testbed/servers.ts';
import { requireDeclaredAddresses } from './stray-addresses.ts';

type Request = Pick<ServersRequest, 'file' | 'systems' | 'lockSystem' | 'env'>;

interface Settings {
  /** The user's servers that this test uses. */
  readonly chosenUrls: readonly string[];
  readonly isDryRun: boolean;
}

/** @throws {GuardRefused | UsageError} */
export async function requireIsolation(
  request: Request & Pick<ServersRequest, 'isIsolated' | 'onProgress'>,
  { chosenUrls, isDryRun }: Settings,
): Promise<void> {
  requireNoAllowedDatabase(request);
  if (!request.isIsolated) {
    requireNoFixedAddress(request);
    requireDeclaredAddresses(request, chosenUrls);
    return;
  }
  if (isDryRun) return;
  if (request.file.app.container !== undefined) {
    throw noIsolation(
      'the engine of app.container gives the program its network',
      'To isolate it, run its command without a container.',
    );
  }
  await requireNetworkSupport(request.env, request.onProgress);
}

/** The program would reach the user's own server at each of them. @throws {GuardRefused} `needs-isolation` */
function requireNoFixedAddress({ file }: Request): void {
  const [address] = [
    ...[...fixedAddresses(file).values()].flat().map((one) => `${one.address} ("at")`),
    ...(file.refuseAddresses ?? []).map((one) => `${one} (refuseAddresses)`),
    ...(file.app.port === undefined ? [] : [`port ${file.app.port} (app.port)`]),
  ];
  if (address === undefined) return;
  throw new GuardRefused(
    `without isolation, the test would use your own ${stringToText(address)}; nothing was started`,
    {
      code: 'needs-isolation',
      hint: 'Remove --no-isolation. Or make the program take each address from a template in app.env or app.files, and remove that key.',
    },
  );
}

/** A private network also recognizes a database by its protocol. @throws {GuardRefused} `allowed-database` */
export function requireNoAllowedDatabase(request: Request): void {
  const databases = outsideAddresses(request.file, request.env).filter((one) => one.isDatabase);
  for (const address of request.file.allowAddresses) {
    const allowed = endpointOfPattern(address);
    const type =
      databases.find(({ endpoint }) => allowed.port !== 0 && coversEndpoint(allowed, endpoint))
        ?.type ?? usualDatabaseAt(address);
    if (type === undefined) continue;
    throw new GuardRefused(
      `${address} is allowed, but it is the address of a ${type} database, whose data the test could change; nothing was started`,
      {
        code: 'allowed-database',
        hint: [
          'Remove it from the allowed addresses.',
          ...databaseLines(address, type, request),
        ].join('\n'),
      },
    );
  }
}

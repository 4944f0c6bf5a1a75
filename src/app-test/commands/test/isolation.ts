/** Refuses a test that could not keep the program away from the servers that its file does not declare. */
import { GuardRefused } from '../../../base/domain/errors.ts';
import { stringToText } from '../../../base/domain/text.ts';
import { lockChannel } from '../../../chaos/model/app-report.ts';
import { systemsFor } from '../../../chaos/services/services.ts';
import { noIsolation, requireNetworkSupport } from '../../../chaos/network/tools.ts';
import { fixedAddresses } from '../../file/fixed-addresses.ts';
import { databaseLines, likelyDatabaseAt } from '../../testbed/refused-attempt.ts';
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
  request: Request & Pick<ServersRequest, 'isIsolated' | 'onProgress' | 'target'>,
  { chosenUrls, isDryRun }: Settings,
): Promise<void> {
  requireNoAllowedDatabase(request);
  if (!request.isIsolated) {
    requireNoFixedAddress(request);
    requireDeclaredAddresses(request, chosenUrls);
    return;
  }
  requireNoOwnLogin(request);
  if (isDryRun) return;
  if (request.file.app.container !== undefined) {
    throw noIsolation(
      'the engine of app.container gives the program its network',
      'To isolate it, run its command without a container.',
    );
  }
  await requireNetworkSupport(request.env, request.onProgress);
}

/** @throws {GuardRefused} `unchecked-login` */
function requireNoOwnLogin({
  file,
  systems,
  target,
}: Request & Pick<ServersRequest, 'target'>): void {
  const servers = [
    { name: lockChannel, type: target?.kind, at: file.lock.at },
    ...Object.entries(file.dependencies).map(([name, { type, url, at }]) => ({
      name,
      type: url && type,
      at,
    })),
  ];
  const { name } =
    servers.find(
      ({ type = '', at }) => at !== undefined && systemsFor(systems, 'sql').includes(type),
    ) ?? {};
  if (name === undefined) return;
  throw new GuardRefused(
    `"at" would let the program use its own login on your database "${name}", and only that of the URL passes the write check; nothing was started`,
    {
      code: 'unchecked-login',
      hint: `Remove "at", and pass \${${name}.url} in app.env or app.files. Or use a temporary server.`,
    },
  );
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
  for (const address of request.file.allowAddresses) {
    const type = likelyDatabaseAt(address, request);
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

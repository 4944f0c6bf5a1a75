/** ZooKeeper accepts any digest password. Only a protected node that can be read shows that it is right. */
import { PermissionError } from '../../../base/domain/errors.ts';
import { displayTarget } from '../../../base/domain/target.ts';
import { ifReadable } from '../client/errors.ts';
import { usesSasl } from '../target.ts';
import { anyone, permissions } from './acl.ts';
import type { InspectContext } from './inspect.ts';
import { walk } from './tree.ts';

/** A larger tree gives no verdict. */
const maxNodes = 2000;

/** @throws {PermissionError} `range-refused` if the login opens no node that is closed to others. */
export async function requireUsefulLogin(
  { session, target }: InspectContext,
  signal: AbortSignal,
): Promise<void> {
  if (target.username === undefined || usesSasl(target)) return;
  const options = {
    root: '/',
    descend: () => true,
    onHidden: () => undefined,
    admit: () => Promise.resolve(),
  };
  let nodes = 0;
  for await (const { path } of walk(session, options, signal)) {
    const acl = await ifReadable(session.getAcl(path));
    if (++nodes > maxNodes || (acl && (anyone(acl) & permissions.read) === 0)) return;
  }
  throw new PermissionError(
    `this account can read none of the protected nodes on ${displayTarget(target)}, so it is unknown whether they hold locks`,
    {
      code: 'range-refused',
      hint: 'check the user name and password: ZooKeeper accepts a wrong digest password without an error',
      definite: true,
    },
  );
}

/** Determines the audit account's identity and whether it can modify locks. */
import { createHash, X509Certificate } from 'node:crypto';
import { known, unknown, type Known } from '../../../base/domain/known.ts';
import type { Target } from '../../../base/domain/target.ts';
import { readTlsFiles } from '../../../base/platform/tls-files.ts';
import { permissionBits, isAnyone, permissions } from '../backend/acl.ts';
import { ifReadable } from '../client/errors.ts';
import type { AclEntry, ZooKeeperSession } from '../client/session.ts';
import { usesSasl } from '../target.ts';

/** The client certificate's subject as an x509 ACL has it: `CN=app,O=Example`. */
export function certificateSubject({ tls }: Target): string | undefined {
  const cert = tls && readTlsFiles(tls).cert;
  // A certificate with an empty subject has no such property.
  const { subject }: { subject?: string } = cert === undefined ? {} : new X509Certificate(cert);
  return subject?.split('\n').reverse().join(',');
}

/** Checks the ACLs of the lock parents, or of the root if there are no locks. */
export async function mayWrite(
  session: ZooKeeperSession,
  target: Target,
  acls: readonly (readonly AclEntry[])[],
): Promise<Known<boolean>> {
  const judged = acls.length > 0 ? acls : [await ifReadable(session.getAcl('/'))];
  const own = new Map([
    usesSasl(target) ? ['sasl', target.username] : ['digest', digestOf(target)],
    ['x509', certificateSubject(target)],
  ]);
  // Without the ADMIN permission, the server replaces the hash of a digest with `x`.
  const masked = own.get('digest')?.replace(/[^:]*$/, 'x');
  const mine = (one: AclEntry['id']): boolean =>
    isAnyone(one) ||
    own.get(one.scheme) === one.id ||
    (one.scheme === 'digest' && one.id === masked);
  const writes = permissions.create | permissions.delete | permissions.write;
  if (judged.some((acl) => acl !== undefined && (permissionBits(acl, mine) & writes) !== 0))
    return known(true);
  const unreported = judged.some(
    (acl) =>
      acl?.some(
        ({ id, permission }) =>
          (permission & writes) !== 0 && !['world', 'digest', 'sasl'].includes(id.scheme),
      ) ?? true,
  );
  return unreported
    ? unknown(
        "cannot determine whether a znode's ACL applies to this account, because the ACL does not identify clients by user name",
        'run getAcl in zkCli on the parent znodes of the locks',
      )
    : known(false);
}

/** The digest ACL identity: `user:base64(sha1(user:password))`. */
function digestOf({ username, password }: Target): string | undefined {
  if (username === undefined) return undefined;
  const secret = `${username}:${password?.reveal() ?? ''}`;
  return `${username}:${createHash('sha1').update(secret).digest('base64')}`;
}

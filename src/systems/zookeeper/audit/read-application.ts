/**
 * Derives an application account's permissions from parent ACLs, without running lock operations.
 */
import type { AclEntry } from '../client/session.ts';
import {
  onOwnLocks,
  type ApplicationRights,
  type DeniedStep,
  type LockTrial,
} from '../../../locks/model/audit/application-rights.ts';
import { partial, type Known } from '../../../base/domain/known.ts';
import { stringToText, type Text } from '../../../base/domain/text.ts';
import { anyone, permissionBits, isAnyone, lettersOf, permissions } from '../backend/acl.ts';
import type { ParentAcl } from './read-locks.ts';

/** The parent permission that each step requires. Session renewal requires none. */
const needs = [
  { step: 'take', command: 'create in', bit: permissions.create },
  { step: 'take', command: 'getChildren of', bit: permissions.read },
  { step: 'release', command: 'delete in', bit: permissions.delete },
] as const;

/** Schemes that identify users, rather than addresses or plugin-defined identities. */
const ofUsers = ['world', 'digest', 'sasl', 'x509'];

/** Evaluates the ACLs of the sampled locks' parents. */
export function applicationRights(
  user: Text,
  parents: Known<readonly ParentAcl[]>,
): Known<ApplicationRights> {
  if (parents.kind === 'unknown') return parents;
  const trials = parents.value.map((parent) => tryParent(parent, user));
  const rights = { user, ...onOwnLocks(trials), harm: harmOf(parents.value) };
  const unreported = parents.value.find(({ acl }) =>
    lacking(acl, user).some(({ reported }) => !reported),
  );
  if (unreported === undefined) return { ...parents, value: rights };
  return partial(
    rights,
    `the ACL of ${unreported.path} does not identify clients by user name`,
    `check whether it includes ${user}: run \`getAcl ${unreported.path}\` in zkCli`,
  );
}

/** The required permissions that no entry grants. Entries that may be aliases are inconclusive. */
function lacking(acl: readonly AclEntry[], user: Text) {
  const own = permissionBits(acl, (id) => isUser(id, user));
  const perhaps = permissionBits(acl, ({ scheme }) => !ofUsers.includes(scheme));
  return needs
    .filter(({ bit }) => (own & bit) === 0)
    .map((need) => ({ ...need, reported: (perhaps & need.bit) === 0 }));
}

function tryParent({ path, acl }: ParentAcl, user: Text): LockTrial {
  const own = permissionBits(acl, (id) => isUser(id, user));
  const why = stringToText(`its ACL gives ${user} ${lettersOf(own) || 'nothing'}`);
  const denied = lacking(acl, user)
    .filter(({ reported }) => reported)
    .map(({ step, command }): DeniedStep => {
      return { lock: path, step, command: stringToText(`${command} ${path}`), why };
    });
  return { own: (own & (permissions.create | permissions.delete)) !== 0, denied };
}

/** Matches a digest by user name only, because the password is unknown. */
function isUser(one: AclEntry['id'], user: Text): boolean {
  const { scheme, id } = one;
  if (scheme === 'digest') return stringToText(id.slice(0, id.lastIndexOf(':'))) === user;
  return isAnyone(one) || (ofUsers.includes(scheme) && stringToText(id) === user);
}

function harmOf(parents: readonly ParentAcl[]): readonly string[] {
  const open = parents.find(({ acl }) => (anyone(acl) & permissions.delete) !== 0);
  if (open === undefined) return [];
  const { path, acl } = open;
  return [`any client may delete locks in ${path} (world:anyone ${lettersOf(anyone(acl))})`];
}

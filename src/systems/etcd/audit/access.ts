/** Checks of cluster access and user permissions. */
import { valueOf } from '../../../base/domain/known.ts';
import { judgeDeclaredFences } from '../../../locks/audit/declared.ts';
import { judgeBy, notApplicable, reading, judgeFact } from '../../../locks/audit/readings.ts';
import type { EtcdCheck } from './facts.ts';

export const openCluster: EtcdCheck = {
  id: 'E11',
  title: 'unauthenticated or unencrypted access',
  severity: 'high',
  reads: ['this connection', 'an unauthenticated read'],
  why: 'any client that can reach the port or read its traffic can delete any lock',
  fix: 'enable TLS with --client-cert-auth, run `etcdctl auth enable`, and create a role for each application',
  judge: ({ server }) => {
    const { openToAll, encrypted, certificate } = server;
    const users = reading('get without a user', openToAll, (open) =>
      open ? 'answered' : 'refused',
    );
    const wanted = 'TLS with authentication or client certificates';
    if (!encrypted) {
      const open = valueOf(openToAll) === true ? ', and authentication is disabled' : '';
      const line = { command: 'this connection', value: 'clear text' };
      return { state: 'fail', found: `clear text${open}`, wanted, evidence: [line] };
    }
    if (certificate && valueOf(openToAll) === true) {
      return {
        state: 'unknown',
        reason:
          'authentication is disabled, and access without a client certificate was not tested',
        remedy: 'check that --client-cert-auth is true',
        evidence: [],
      };
    }
    return judgeBy([users], ([answer = '']) => ({
      ok: answer === 'refused',
      found:
        answer === 'refused'
          ? 'TLS and authentication are enabled'
          : 'TLS without authentication or client certificates',
      wanted,
    }));
  },
};

export const wideRoles: EtcdCheck = {
  id: 'E12',
  title: 'application roles',
  severity: 'med',
  reads: ['role list', 'role get of each'],
  requiresWriter: true,
  why: "an application that can write every key can accidentally delete other applications' locks",
  fix: 'restrict each role to a prefix: etcdctl role grant-permission ROLE readwrite PREFIX --prefix=true',
  judge: ({ server }) => {
    if (valueOf(server.openToAll) === true) {
      return notApplicable('authentication is disabled, so there are no roles: see E11');
    }
    return judgeFact('role get', server.wideRoles, (roles) => ({
      ok: roles.length === 0,
      shown: roles.join(', '),
      found:
        roles.length === 0
          ? 'no role can write every key'
          : `${roles.join(', ')} may write every key`,
      wanted: 'a key prefix for each role',
    }));
  },
};

export const fenceInUse: EtcdCheck = {
  id: 'E16',
  title: 'revision as fencing token',
  severity: 'high',
  reads: ['the profile: fenceSource, checkedBy'],
  why: 'a paused holder can write after its lease expires, unless the resource rejects older revisions',
  fix: 'send the create revision of the lock key with each write, and make the resource reject smaller ones',
  weights: { efficiency: 'low' },
  judge: judgeDeclaredFences,
};

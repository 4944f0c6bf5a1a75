/** Checks of lock permissions, encryption and monitoring access. */
import { known, valueOf } from '../../../base/domain/known.ts';
import { isFromTest } from '../../../locks/audit/tested-locks.ts';
import { nothingToCheck } from '../../../locks/audit/locks.ts';
import {
  failIf,
  inForm,
  judgeReadings,
  judgeEach,
  reading,
  judgeFact,
} from '../../../locks/audit/readings.ts';
import { noAdminPort } from '../client/admin-server.ts';
import { settings } from './readings.ts';
import type { ZooKeeperCheck } from './facts.ts';

export const openParents: ZooKeeperCheck = {
  id: 'Z09',
  title: 'lock deletion permissions',
  severity: 'high',
  reads: ['getAcl of at most 100 lock parents'],
  why: "the parent's ACL controls deletion, so with an open ACL any client can delete locks",
  fix: 'create lock parents with a digest or SASL ACL for the application, and world:anyone with r at most',
  judge: ({ server, locks }) => {
    if (server.parents.kind === 'known' && server.parents.value.length === 0) {
      const tested = valueOf(locks)?.locks.find(isFromTest);
      if (tested === undefined) return nothingToCheck(locks, 'no lock has a parent that was read');
      const reason = `${tested.ref.name} does not exist on these servers, so its ACL is unknown`;
      const remedy = 'create it with its ACL, or audit while the program holds the lock';
      return { state: 'unknown', reason, remedy, evidence: [] };
    }
    const wanted = 'world:anyone with r at most';
    return judgeFact('getAcl', server.parents, (parents) => {
      const [first, ...others] = parents.filter(({ anyone }) => /[cdwa]/.test(anyone));
      if (first === undefined)
        return { ok: true, shown: 'closed', found: 'only named users may change locks', wanted };
      const more = others.length > 0 ? ` and ${others.length} more` : '';
      return { ok: false, found: `${first.path} (world:anyone ${first.anyone})${more}`, wanted };
    });
  },
};

export const operatorAccess: ZooKeeperCheck = {
  id: 'Z11',
  title: 'monitoring endpoints',
  severity: 'med',
  reads: ['monitor of the AdminServer', 'the four-letter word mntr'],
  why: 'without monitoring, sessions and watches cannot be inspected; unrestricted, it exposes them to any client',
  fix: 'bind the AdminServer to an operator network (admin.serverAddress), and use 4lw.commands.whitelist=srvr,mntr,conf,cons,wchp behind a firewall',
  judge: ({ server }) => {
    const readings = server.members.map(({ member, interfaces, adminSkipped }) =>
      reading(
        `monitor and mntr of ${member}`,
        adminSkipped === true && (interfaces.length === 0 || !server.local)
          ? noAdminPort
          : known(interfaces),
        (open) => {
          const text = open.join(' and ') || `${member} reports nothing`;
          if (open.length === 0) return { text, problem: text };
          return failIf(
            !server.local && open.length > 1,
            text,
            `${text} respond without authentication`,
          );
        },
      ),
    );
    return judgeReadings(readings, 'the AdminServer or four-letter words, for operators only');
  },
};

export const securePort: ZooKeeperCheck = {
  id: 'Z15',
  title: 'encrypted client port',
  severity: 'med',
  reads: ['conf secureClientPort'],
  why: 'without TLS, anyone who can read the traffic gets the credentials to acquire or delete locks',
  fix: 'set secureClientPort and a key store, and move clients to that port; fencepost connects to it with zks://',
  judge: ({ server }) =>
    judgeEach(
      settings(server, 'secureClientPort').map((one) => inForm(one, /^-?\d+$/)),
      (port) => (Number(port) > 0 ? undefined : 'no secureClientPort: clear text only'),
      'a secureClientPort',
    ),
};

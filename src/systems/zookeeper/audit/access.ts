/** Checks of who can delete locks or read along, and of what an operator gets to see. */
import { known, unknown } from '../../../domain/known.ts';
import { noLocks, nothingSeen } from '../../../audit/locks.ts';
import { inForm, judgeBy, judgeEach, reading } from '../../../audit/readings.ts';
import { settings } from './readings.ts';
import type { ZooKeeperCheck } from './facts.ts';

export const openParents: ZooKeeperCheck = {
  id: 'Z09',
  title: 'who may delete locks',
  severity: 'high',
  reads: ['getAcl of at most 100 lock parents'],
  why: 'contenders are deleted by the right of their parent: everybody who reaches the port has it',
  fix: 'create lock parents with a digest or SASL ACL for the application, and world:anyone with r at most',
  judge: ({ server, locks }) => {
    if (server.parents.kind === 'known' && server.parents.value.length === 0) {
      return nothingSeen(locks, noLocks);
    }
    const open = reading('getAcl', server.parents, (parents) => {
      const wide = parents.filter(({ anyone }) => /[cdwa]/.test(anyone));
      const [first] = wide;
      if (first === undefined) return 'closed';
      const more = wide.length > 1 ? ` and ${wide.length - 1} more` : '';
      return `${first.path} (world:anyone ${first.anyone})${more}`;
    });
    return judgeBy([open], ([found = '']) => ({
      ok: found === 'closed',
      found: found === 'closed' ? 'only named users may change locks' : found,
      wanted: 'world:anyone with r at most',
    }));
  },
};

export const operatorAccess: ZooKeeperCheck = {
  id: 'Z11',
  title: 'what members tell of themselves',
  severity: 'med',
  reads: ['monitor of the AdminServer', 'the four-letter word mntr'],
  why: 'without either nobody sees sessions, clients and watches at night; open to all, they tell everybody',
  fix: 'AdminServer on an address of the operators (admin.serverAddress), and 4lw.commands.whitelist=srvr,mntr,conf,cons,wchp behind a filter',
  judge: ({ server }) => {
    const readings = server.members.map(({ member, interfaces, adminSkipped }) =>
      reading(
        `monitor and mntr of ${member}`,
        adminSkipped === true && (interfaces.length === 0 || !server.local)
          ? unknown('AdminServer requests are off for this target', 'add admin=PORT to the target')
          : known(interfaces),
        (open) => (open.length === 0 ? `${member} tells nothing` : open.join(' and ')),
      ),
    );
    return judgeEach(
      readings,
      (text) => {
        if (text.endsWith('tells nothing')) return text;
        return !server.local && text.includes(' and ') ? `${text} answer whoever asks` : undefined;
      },
      'one of the two, for operators only',
    );
  },
};

export const securePort: ZooKeeperCheck = {
  id: 'Z15',
  title: 'encrypted client port',
  severity: 'med',
  reads: ['conf secureClientPort'],
  why: 'digests and node data cross the network in clear text: who reads along can take or delete locks',
  fix: 'set secureClientPort and a key store, and move clients to that port; fencepost connects to it with zks://',
  judge: ({ server }) =>
    judgeEach(
      settings(server, 'secureClientPort').map((one) => inForm(one, /^-?\d+$/)),
      (port) => (Number(port) > 0 ? undefined : 'no secureClientPort: clear text only'),
      'a secureClientPort',
    ),
};

/** Checks of who can reach and release locks. */
import { valueOf } from '../../../base/domain/known.ts';
import { judgeBy, reading, type Reading } from '../../../locks/audit/readings.ts';
import { setting } from './readings.ts';
import type { RedisCheck } from './facts.ts';

const loopback = /^-?(?:127(?:\.\d+){3}|::1|localhost)$/;

export const openAccess: RedisCheck = {
  id: 'R16',
  title: 'unauthenticated or unencrypted access',
  severity: 'high',
  reads: ['ACL GETUSER default', 'CONFIG GET bind, protected-mode', 'this connection'],
  why: 'any client that can reach the port or read its traffic can delete any lock',
  fix: 'set a password (ACL SETUSER default …), create an account for each application, and enable TLS',
  judge: (facts) => {
    const { openToAll, encrypted } = facts.server;
    const users = reading('ACL GETUSER default', openToAll, (open) => (open ? 'nopass' : 'closed'));
    const bind = setting(facts, 'bind');
    const local = valueOf(bind.answer)
      ?.split(' ')
      .every((address) => loopback.test(address));
    const wanted = 'a password, and TLS unless bound to loopback';
    const faults = [
      ...(valueOf(openToAll) === true ? [withoutPassword(facts, users, local === false)] : []),
      ...(!encrypted && local === false ? [inClear(bind)] : []),
    ];
    if (faults.length > 0) {
      const found = faults.map(({ words }) => words).join('; ');
      return judgeBy(
        faults.flatMap(({ seen }) => seen),
        () => ({ ok: false, found, wanted }),
      );
    }
    return judgeBy(encrypted ? [users] : [users, bind], () => ({
      ok: true,
      found: `anonymous access is disabled, ${encrypted ? 'TLS' : 'loopback only'}`,
      wanted,
    }));
  },
};

interface Fault {
  readonly words: string;
  readonly seen: readonly Reading[];
}

/** Protected mode rejects remote clients when no password is set. */
function withoutPassword(
  facts: Parameters<typeof setting>[0],
  users: Reading,
  reachable: boolean,
): Fault {
  const guard = setting(facts, 'protected-mode');
  const words = 'the default user needs no password';
  return reachable && valueOf(guard.answer) === 'yes'
    ? { words: `${words} from this machine (protected-mode)`, seen: [users, guard] }
    : { words, seen: [users] };
}

function inClear(bind: Reading): Fault {
  return { words: `clear text, bound to "${valueOf(bind.answer) ?? ''}"`, seen: [bind] };
}

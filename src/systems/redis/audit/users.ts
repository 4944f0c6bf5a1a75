/** Check of what the users of a server may do beside their locks. */
import { judgeBy, notApplicable, reading } from '../../../audit/readings.ts';
import type { RedisCheck } from './facts.ts';

export const dangerousRights: RedisCheck = {
  id: 'R15',
  title: 'dangerous rights of users',
  severity: 'high',
  reads: ['ACL LIST', 'ACL DRYRUN USER FLUSHALL, KEYS, CONFIG SET, DEBUG'],
  why: 'one slip of an application with FLUSHALL drops every lock; KEYS and DEBUG stop the server for all',
  fix: 'ACL SETUSER app -@dangerous -@admin, with ~ patterns for its own keys; waive this for an operator’s account',
  judge: ({ server: { users } }) => {
    if (users.kind === 'known' && users.value.length === 0) {
      return notApplicable('no user but this account is switched on');
    }
    return judgeBy(
      [
        reading('ACL DRYRUN', users, (all) =>
          all
            .filter(({ may }) => may.length > 0)
            .map(({ user, may }) => `${user} may ${may.join(', ')}`)
            .join('; '),
        ),
      ],
      ([found = '']) => ({
        ok: found === '',
        found: found === '' ? 'none may FLUSHALL, KEYS, CONFIG SET or DEBUG' : found,
        wanted: 'none of these for an application',
      }),
    );
  },
};

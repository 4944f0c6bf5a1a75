/** Checks whether users can run dangerous commands. */
import { notApplicable, judgeFact } from '../../../locks/audit/readings.ts';
import type { RedisCheck } from './facts.ts';

export const dangerousRights: RedisCheck = {
  id: 'R15',
  title: 'dangerous permissions',
  severity: 'high',
  reads: ['ACL LIST', 'ACL DRYRUN USER FLUSHALL, KEYS, CONFIG SET, DEBUG'],
  why: 'an accidental FLUSHALL deletes every lock; KEYS and DEBUG block the server',
  fix: 'ACL SETUSER app -@dangerous -@admin, with ~ patterns for its own keys; waive this for an operator’s account',
  judge: ({ server: { users } }) => {
    if (users.kind === 'known' && users.value.length === 0) {
      return notApplicable('no other user is enabled');
    }
    return judgeFact('ACL DRYRUN', users, (all) => {
      const shown = all
        .filter(({ may }) => may.length > 0)
        .map(({ user, may }) => `${user} can run ${may.join(', ')}`)
        .join('; ');
      const found = shown || 'no user can run FLUSHALL, KEYS, CONFIG SET or DEBUG';
      return {
        ok: shown === '',
        shown,
        found,
        wanted: 'no application account with these permissions',
      };
    });
  },
};

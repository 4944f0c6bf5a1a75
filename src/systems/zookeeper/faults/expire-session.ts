/** Ends a holder's ZooKeeper session on the server while its process keeps running. */
import {
  createIntervention,
  type InterventionKind,
} from '../../../chaos/server-faults/intervention.ts';

export const expiringSession: InterventionKind = {
  name: 'expire-session',
  title: "end a holder's session on the server",
  // A single-node lock is also released by ending its session.
  causes: ['session-ended', 'released'],
  needs: 'this fault requires ZooKeeper',
};

export const expireSession = createIntervention(expiringSession);

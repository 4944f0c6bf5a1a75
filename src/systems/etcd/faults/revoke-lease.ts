/** Revokes a holder's etcd lease, which ends it immediately. */
import {
  createIntervention,
  type InterventionKind,
} from '../../../chaos/server-faults/intervention.ts';

export const revokingLease: InterventionKind = {
  name: 'revoke-lease',
  title: "revoke a holder's lease on the server",
  causes: ['session-ended'],
  needs: 'only etcd has leases that can be revoked',
};

export const revokeLease = createIntervention(revokingLease);

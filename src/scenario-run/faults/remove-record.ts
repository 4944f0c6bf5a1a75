/** Deletes a holder's record before it expires, like an eviction or an operator. */
import {
  createIntervention,
  type InterventionKind,
} from '../../chaos/server-faults/intervention.ts';

export const removingRecord: InterventionKind = {
  name: 'remove-record',
  title: "delete a holder's lock record before its lease expires",
  causes: ['removed-early'],
  needs: 'this protocol has no single record to delete',
};

export const removeRecord = createIntervention(removingRecord);

/** Runs the protocol contract for Redlock on five servers. */
import { useLab } from '../../helpers/servers.ts';
import { describeProtocol } from '../../contract/chaos/protocol/protocol.contract.ts';

const lab = useLab({ system: 'redlock' });
const shared = {
  lab,
  leaseMs: 1000,
  repeatedAcquire: 'same-grant',
  silenceIsSeenAs: 'expired',
  afterNoAnswer: 'clean-up',
  endsWithinMs: 1050,
} as const;

describeProtocol({ ...shared, id: 'redlock-fenced', releaseIsSeenAs: 'released' });

// A plain DEL leaves no trace.
describeProtocol({ ...shared, id: 'redlock-plain', releaseIsSeenAs: 'removed-early' });

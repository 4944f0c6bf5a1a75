import { useLab } from '../../helpers/servers.ts';
import { describeProtocol } from '../../contract/chaos/protocol/protocol.contract.ts';

// The default maximum of 20 ticks is too short for some tests.
const lab = useLab({ system: 'zookeeper', options: { maxSessionTimeout: '60000' } });
const shared = {
  lab,
  leaseMs: 1000,
  releaseIsSeenAs: 'released',
  silenceIsSeenAs: 'expired',
  // A session expires on the first tick after its timeout. A lab tick is 500 ms.
  endsWithinMs: 2500,
} as const;

describeProtocol({ ...shared, id: 'zookeeper-sequential', repeatedAcquire: 'same-grant' });
describeProtocol({ ...shared, id: 'zookeeper-plain-ephemeral', repeatedAcquire: 'busy' });

/**
 * Runs broken fault injectors on etcd and ZooKeeper. test/contract runs them only on Redis because
 * they are backend-independent.
 */
import { cut } from '../../../src/scenario-run/faults/cut.ts';
import { exhaustPool } from '../../../src/scenario-run/faults/exhaust-pool.ts';
import { starve } from '../../../src/scenario-run/faults/starve.ts';
import { etcdLease } from '../../../src/systems/etcd/protocols/lease.ts';
import { zooKeeperSequential } from '../../../src/systems/zookeeper/protocols/sequential.ts';
import { describeFault } from '../../contract/scenario-run/faults/fault.contract.ts';
import {
  oneWayMutants,
  poolMutants,
  starveMutants,
} from '../../contract/scenario-run/faults/mutants.ts';
import { useLab } from '../../helpers/servers.ts';

const etcd = useLab({ system: 'etcd' });
describeFault(etcd, etcdLease, { fault: starve, mutants: starveMutants });
describeFault(etcd, etcdLease, { fault: exhaustPool, mutants: poolMutants });

const zooKeeper = useLab({ system: 'zookeeper' });
describeFault(zooKeeper, zooKeeperSequential, { fault: starve, mutants: starveMutants });
for (const way of ['to-server', 'to-worker'] as const) {
  const facts = { fault: cut, variant: way, options: { way }, mutants: oneWayMutants };
  describeFault(zooKeeper, zooKeeperSequential, facts);
}

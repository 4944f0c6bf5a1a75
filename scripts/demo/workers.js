/** The workers of the demo. Like `etcdctl lock`, each queues with a key that has its lease. */
import { Etcd3 } from 'etcd3';

/** Creates a lock whose holder has died, and one whose holder works. @returns a function that ends the workers */
export async function startWorkers(target) {
  const etcd = new Etcd3({ hosts: target.replace('etcd:', 'http:') });
  const leases = [];
  const enter = async (lock, owner, ttlS, options) => {
    const lease = etcd.lease(ttlS, options);
    leases.push(lease);
    await lease.put(`${lock}/${BigInt(await lease.grant()).toString(16)}`).value(owner);
    return lease;
  };

  // If a renewal is answered after its lease was released, etcd3 keeps the process alive for a whole TTL.
  const neverRenewed = { autoKeepAlive: false };
  await (await enter('/locks/report', 'batch-6', 60, neverRenewed)).revoke();
  await enter('/locks/report', 'batch-7', 3600, neverRenewed);
  await enter('/locks/report', 'batch-8', 60);
  await enter('/locks/payout', 'payout-1', 5);

  return () => {
    for (const lease of leases) lease.release();
    etcd.close();
  };
}

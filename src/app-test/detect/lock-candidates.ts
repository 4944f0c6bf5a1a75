/** Ranks the records that exist just while a program writes its data, whatever their names are. */
import { groupBy } from '../../base/domain/group-by.ts';
import { maskName } from '../../chaos/proxy/mask.ts';
import { isLocked } from '../baseline/warm-up.ts';
import type { LockDiscovery } from '../lock/discovery.ts';
import { isWorkUnder, reachedLockServer, type InstanceGrant } from '../lock/grant.ts';
import { isDataWrite, type Exchange } from '../traffic/trace.ts';

interface Ranking {
  /** The grants among which the lock is to be found. */
  readonly eligible: readonly InstanceGrant[];
  /** The names of the records, by the number of writes that each covers. */
  readonly candidates: readonly string[];
}

/** The first writes of a batch show what the others would. */
const maxWrites = 200;

export function rankRecords(
  discovery: LockDiscovery,
  grants: readonly InstanceGrant[],
  work: readonly Exchange[],
): Ranking {
  const writes = dataWritesOf(work).slice(0, maxWrites);
  const coveredBy = (own: readonly InstanceGrant[]): number =>
    writes.filter((one) => own.some((grant) => isWorkUnder(grant, one) && isLocked(one, [grant])))
      .length;
  const released = grants.filter(({ releasedBy }) => releasedBy !== undefined);
  const ranked = [...groupBy(released, ({ record }) => maskName(record)).values()]
    .map((own) => ({ own, count: coveredBy(own) }))
    .filter(({ count }) => count > 0)
    .sort((a, b) => b.count - a.count);
  const covering = ranked.flatMap(({ own }) => own);
  // A framework may take a lock of its own while it starts, as in an election.
  const usual = discovery.choose(grants).grants;
  const isOfStartup = usual.every(({ toMs = Infinity }) => toMs < (writes[0]?.arrivedMs ?? 0));
  const isClear =
    usual.length > 0 && isOfStartup && ranked.length === 1 && !discovery.choose(covering).guessed;
  return {
    eligible: isClear ? covering : grants,
    candidates: discovery.namesOf([...covering, ...usual]),
  };
}

/** A framework keeps its own records in the lock service, so those count only if nothing else is written. */
function dataWritesOf(work: readonly Exchange[]): readonly Exchange[] {
  const writes = work.filter((one) => isDataWrite(one) && one.request.sql?.changesSchema !== true);
  const elsewhere = writes.filter((one) => one.tableUse?.business ?? !reachedLockServer(one));
  return elsewhere.length > 0 ? elsewhere : writes;
}

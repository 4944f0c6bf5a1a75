/**
 * ZooKeeper has no cluster ID, so an ensemble is identified by its membership and oldest node. A
 * node's czxid and creation time are immutable and identical on every member.
 */
import { createHash } from 'node:crypto';
import { known, unknown, type Known } from '../../../base/domain/known.ts';
import { ifReadable } from '../client/errors.ts';
import type { ZooKeeperSession } from '../client/session.ts';
import { childPath } from '../lock-reader.ts';
import type { NodeStat } from '../client/node-stat.ts';

export interface EnsembleConfig {
  /** Lines `server.N=…` of the dynamic configuration; empty for a standalone server. */
  readonly members: readonly string[];
}

/** Undefined where it cannot be read: below a chroot, or hidden by an ACL. */
export async function readConfig(
  session: { getData(path: string): Promise<{ readonly data: Buffer } | undefined> },
  chroot: string,
): Promise<EnsembleConfig | undefined> {
  if (chroot !== '') return undefined;
  const config = await ifReadable(session.getData('/zookeeper/config'));
  if (config === undefined) return undefined;
  const lines = config.data.toString('utf8').split('\n');
  return { members: lines.filter((line) => line.startsWith('server.')) };
}

/** A 48-bit hex hash of the membership and the oldest node. */
export async function readFingerprint(
  session: ZooKeeperSession,
  chroot: string,
  config: EnsembleConfig | undefined,
): Promise<Known<string>> {
  const oldest = chroot === '' ? await oldestNode(session) : await session.exists('/');
  if (oldest === undefined) {
    return unknown(
      'the ensemble cannot be identified, because no persistent node was found below /',
    );
  }
  const facts = [config?.members ?? [], String(oldest.czxid), oldest.ctimeMs];
  const hash = createHash('sha256').update(JSON.stringify(facts)).digest('hex');
  return known(hash.slice(0, 12));
}

/** Omits the membership, which can change while the data stays. */
export async function readLineage(
  session: ZooKeeperSession,
  chroot: string,
): Promise<readonly string[]> {
  const id = await readFingerprint(session, chroot, undefined);
  return id.kind === 'unknown' ? [] : [`${id.value}/${chroot}`];
}

/** The root usually has few children. Otherwise, only the first by name are sampled. */
const maxSampledNodes = 100;

async function oldestNode(session: ZooKeeperSession): Promise<NodeStat | undefined> {
  const root = await ifReadable(session.getChildren('/'));
  const names = (root?.children ?? []).filter((name) => name !== 'zookeeper').sort();
  const stats = await Promise.all(
    names.slice(0, maxSampledNodes).map((name) => session.exists(childPath('/', name))),
  );
  return stats
    .flatMap((stat) => (stat?.ephemeralOwner === 0n ? [stat] : []))
    .reduce<NodeStat | undefined>(
      (oldest, stat) => (oldest === undefined || stat.czxid < oldest.czxid ? stat : oldest),
      undefined,
    );
}

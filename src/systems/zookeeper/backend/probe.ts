/** Probes the ensemble's identity, health and capabilities. */
import { known, partial, unknown, type Known } from '../../../base/domain/known.ts';
import type { ServerView } from '../../../locks/model/lock.ts';
import type { Ability, Capabilities, ServerInfo } from '../../../locks/model/server-info.ts';
import type { Target } from '../../../base/domain/target.ts';
import { toAbility } from '../../../locks/ability.ts';
import type { ZooKeeperSession } from '../client/session.ts';
import { readMembers, type MemberState } from './ensemble.ts';
import { readConfig, readFingerprint, type EnsembleConfig } from './fingerprint.ts';
import { readConnections } from '../client/members.ts';
import { noEndSession, noHold } from './preview.ts';

/** Opening a session is a committed write, so it proves that there is a leader and a quorum. */
export async function probeEnsemble(
  target: Target,
  { session, server }: { readonly session: ZooKeeperSession; readonly server: ServerView },
  memberTimeoutMs: number,
): Promise<ServerInfo> {
  const config = await readConfig(session, target.path);
  const [members, connections, clusterId] = await Promise.all([
    readMembers(target, memberTimeoutMs),
    readConnections(target, memberTimeoutMs),
    readFingerprint(session, target.path, config),
  ]);
  return {
    version: versionOf(members),
    topology: topologyOf(members, config),
    clusterId,
    server,
    writable: writableOf(server),
    healthy: healthOf(members),
    clockOffsetMs: unknown('ZooKeeper does not report its clock, and no check depends on it'),
    capabilities: capabilities(connections),
  };
}

function capabilities(connections: Known<unknown>): Capabilities {
  const reported: Ability = connections.kind === 'unknown' ? toAbility(connections) : { can: true };
  return {
    // The ACL of each node decides: see preflight.ts.
    release: { can: true },
    hold: noHold,
    endSession: noEndSession,
    history: { can: false, reason: 'ZooKeeper stores no past holders' },
    clients: reported,
    waiters: { can: true },
  };
}

function versionOf(members: readonly MemberState[]): Known<string> {
  const versions = new Set(
    members.flatMap(({ version }) => (version.kind === 'unknown' ? [] : version.value)),
  );
  if (versions.size > 0) return known(`ZooKeeper ${[...versions].join(' and ')}`);
  return members.find(({ version }) => version.kind === 'unknown')?.version ?? unknown('no member');
}

function topologyOf(
  members: readonly MemberState[],
  config: EnsembleConfig | undefined,
): Known<string> {
  const roles = members.flatMap(({ member, role }) =>
    role.kind === 'unknown' ? [] : [{ member, role: role.value }],
  );
  if (roles.some(({ role }) => role === 'standalone')) return known('standalone');
  const size = Math.max(config?.members.length ?? 0, members.length);
  const leader = roles.find(({ role }) => role === 'leader')?.member;
  const words = `ensemble of ${size}${leader === undefined ? '' : `, ${leader} leads`}`;
  const silent = members.filter(({ role }) => role.kind === 'unknown').map(({ member }) => member);
  if (silent.length > 0) return partial(words, `${silent.join(' and ')} did not report its role`);
  return size > members.length
    ? partial(words, `the target lists ${members.length} of them`)
    : known(words);
}

function writableOf({ endpoint, role }: ServerView): Ability {
  if (role.kind === 'unknown' || role.value !== 'read-only') return { can: true };
  return {
    can: false,
    reason: `${endpoint} is in read-only mode: it has lost its majority`,
    remedy: 'start the other members, or connect to one that has a quorum',
  };
}

/** A serving member implies a leader, so the leader need not be in the target. */
function healthOf(members: readonly MemberState[]): Known<Ability> {
  const troubles = members.flatMap(({ trouble }) => trouble ?? []);
  const roles = members.flatMap(({ role }) => (role.kind === 'unknown' ? [] : [role.value]));
  if (roles.includes('read-only')) troubles.push('a member is in read-only mode');
  if (troubles.length > 0) return known({ can: false, reason: troubles.join('; ') });
  if (roles.length > 0) return known({ can: true });
  const gap = members.find(({ role }) => role.kind === 'unknown')?.role;
  return gap?.kind === 'unknown' ? gap : unknown('no member reports its role');
}

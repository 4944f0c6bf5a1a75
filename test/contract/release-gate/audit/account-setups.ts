/** Creates the manual's accounts and a lock on a staging cluster. */
import * as manual from '../../../helpers/documented-accounts.ts';
import type { Staging, StagingKind } from '../../../helpers/staging.ts';
import { RawZooKeeper } from '../../systems/zookeeper/zookeeper-seeder.ts';

export interface AccountSetup {
  readonly lock: string;
  readonly auditor: string;
  /** The checks that judge accounts. */
  readonly accessChecks: readonly string[];
  /** An account that may write only the locks, and may find that out in an audit. */
  readonly limitedWriter: string;
  readonly fenceSource: string;
  /** Adds a lock that `limitedWriter` cannot read. */
  addForeignLock(): Promise<unknown>;
  /** Adds a lock that `limitedWriter` can read, but not release. */
  addReadOnlyLock(): Promise<unknown>;
  isHeld(): Promise<boolean>;
  close?(): void;
}

const token = 'web-3@10.0.3.7:9f31c0a7d2e84b5fa1c6';

export function setUpAccounts(kind: StagingKind, staging: Staging): Promise<AccountSetup> {
  if (kind === 'etcd') return onEtcd(staging);
  return kind === 'zookeeper' ? onZooKeeper(staging) : onRedis(staging, kind === 'cluster');
}

async function onRedis(staging: Staging, isCluster: boolean): Promise<AccountSetup> {
  const [, releaser = [], auditor = []] = manual.accounts.map((words) => words.slice(3));
  const keys = ['resetkeys', '~lock:*', '%R~shared:*'];
  const limited = [
    'ACL',
    'SETUSER',
    'limited',
    ...releaser,
    ...auditor.filter((rule) => rule.startsWith('+acl')),
    ...keys,
  ];
  for (const words of [...manual.accounts, limited]) {
    const audits = words[2] === 'auditor';
    const onCluster = [...manual.onCluster, ...(audits ? manual.auditOnCluster : [])];
    const onSentinel = [...manual.onSentinel, ...(audits ? manual.auditOnSentinel : [])];
    for (const { name } of staging.servers)
      await staging.admin([...words, ...(isCluster ? onCluster : [])], name);
    for (const { name } of staging.sentinels)
      await staging.admin([...words.slice(0, 5), ...onSentinel], name);
  }
  for (const { name } of staging.servers) {
    // R15 judges every account but the one that audits, so another gets the auditor's rules.
    await staging.admin(['ACL', 'SETUSER', 'fencepost', 'reset', ...auditor], name);
    await staging.admin('ACL SETUSER admin -flushall -keys -config|set -debug'.split(' '), name);
  }
  const acquire = (key: string) => staging.admin(['-c', 'SET', key, token, 'PX', '240000']);
  const lock = 'lock:job:1';
  await acquire(lock);
  return {
    lock,
    auditor: 'auditor',
    accessChecks: ['R15', 'R16', 'X03'],
    limitedWriter: 'limited',
    fenceSource: 'sql-column',
    addForeignLock: () => acquire('other:lock'),
    addReadOnlyLock: () => acquire('shared:lock'),
    isHeld: async () => (await staging.admin(['-c', 'EXISTS', lock])) === '1',
  };
}

async function onEtcd(staging: Staging): Promise<AccountSetup> {
  const etcdctl = (...args: string[]) => staging.admin(args, 'e1');
  for (const args of manual.etcdAccounts) await etcdctl(...args);
  const acquire = async (name: string): Promise<void> => {
    const [, lease = ''] = (await etcdctl('lease', 'grant', '240')).split(' ');
    await etcdctl('put', `${name}/${lease.replace(/^0+/, '')}`, '', '--lease', lease);
  };
  const lock = '/locks/job';
  await acquire(lock);
  return {
    lock,
    auditor: 'auditor',
    accessChecks: ['E11', 'E12', 'X03'],
    limitedWriter: 'releaser',
    fenceSource: 'revision',
    addForeignLock: () => acquire('/other/job'),
    async addReadOnlyLock() {
      await etcdctl('role', 'grant-permission', 'releaser', 'read', '/shared/', '--prefix');
      await acquire('/shared/job');
    },
    isHeld: async () => (await etcdctl('get', lock, '--prefix')) !== '',
  };
}

async function onZooKeeper(staging: Staging): Promise<AccountSetup> {
  const raw = await RawZooKeeper.open(staging.target, {
    auth: `fencepost:${staging.env.FENCEPOST_PASSWORD}`,
    sessionTimeoutMs: 10_000,
  });
  const acquire = async (name: string, setAcl: string): Promise<void> => {
    await raw.create(name, '');
    await raw.create(`${name}/${'5e'.repeat(16)}__lock__`, token, 'ephemeral-sequential');
    await staging.admin([setAcl]);
  };
  const lock = '/locks/job';
  for (const path of ['/locks', '/other', '/shared']) await raw.create(path, '');
  await acquire(lock, `setAcl / world:anyone:r\n${manual.zooKeeperAccounts}`);
  return {
    lock,
    auditor: 'inspector',
    accessChecks: ['Z09', 'X03'],
    limitedWriter: 'releaser',
    fenceSource: 'czxid',
    addForeignLock: () => acquire('/other/job', 'setAcl -R /other auth::cdrwa'),
    addReadOnlyLock: () => acquire('/shared/job', 'setAcl -R /shared world:anyone:r'),
    isHeld: async () => (await staging.admin(['ls', lock])).includes('__lock__'),
    close() {
      raw.client.close();
    },
  };
}

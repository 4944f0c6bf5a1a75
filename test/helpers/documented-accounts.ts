/** The accounts in the manual, as command arguments. */
import { createHash } from 'node:crypto';
import { sectionOf } from './documents.ts';

const text = sectionOf('docs/reference/redis.md', 'Accounts');

/** `ACL SETUSER …` of each account, with the password `secret`. */
export const accounts: readonly (readonly string[])[] = [
  ...text.matchAll(/^ACL SETUSER .*$/gm),
].map(([line]) => line.replace('>…', '>secret').split(' '));

/** Additional permissions required on a Cluster. */
export const onCluster = rightsAfter(/^- A Cluster: `([^`]+)`/m);

/** Permissions required on a sentinel. */
export const onSentinel = rightsAfter(/^- A sentinel .* one with `([^`]+)`/m);

/** What the auditor requires in addition. */
export const auditOnCluster = rightsAfter(/^- `audit`: `([^`]+)` on a Cluster/m);
export const auditOnSentinel = rightsAfter(/^- `audit`: .*`([^`]+)` on a sentinel/m);

/** The arguments of each etcdctl command, with the password `secret`. */
export const etcdAccounts: readonly (readonly string[])[] = [
  ...sectionOf('docs/reference/etcd.md', 'Accounts').matchAll(/^etcdctl (.*)$/gm),
].map(([, line = '']) => line.replace(/^user add \w+/, '$&:secret').split(' '));

/** The zkCli command, with the password `secret`. */
export const zooKeeperAccounts: string = (
  /^setAcl .*$/m.exec(sectionOf('docs/reference/zookeeper.md', 'Permissions'))?.[0] ?? ''
).replace(
  /(\w+):HASH/g,
  (_, user: string) => `${user}:${createHash('sha1').update(`${user}:secret`).digest('base64')}`,
);

function rightsAfter(sentence: RegExp): readonly string[] {
  const rights = sentence.exec(text)?.[1];
  if (rights === undefined) throw new Error(`the page has no ${sentence.source}`);
  return rights.split(' ');
}

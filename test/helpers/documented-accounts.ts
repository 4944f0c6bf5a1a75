/** The ACL rules in docs/redis.md, as command arguments. */
import { sectionOf } from './documents.ts';

const text = sectionOf('docs/redis.md', 'Accounts');

/** `ACL SETUSER …` of each account, with the password `secret`. */
export const accounts: readonly (readonly string[])[] = [
  ...text.matchAll(/^ACL SETUSER .*$/gm),
].map(([line]) => line.replace('>…', '>secret').split(' '));

/** Additional permissions required on a Cluster. */
export const onCluster = rightsAfter(/^- A Cluster: `([^`]+)`/m);

/** Permissions required on a sentinel. */
export const onSentinel = rightsAfter(/^- A sentinel .* one with `([^`]+)`/m);

function rightsAfter(sentence: RegExp): readonly string[] {
  const rights = sentence.exec(text)?.[1];
  if (rights === undefined) throw new Error(`the page has no ${sentence.source}`);
  return rights.split(' ');
}

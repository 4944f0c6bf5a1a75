/** The part of the tree in which a pattern can match. */
import { isWholeName } from '../../../base/domain/glob.ts';
import { stringToText, type Text } from '../../../base/domain/text.ts';
import { isRefused } from '../client/errors.ts';
import { sequentialNodes } from '../conventions/plain.ts';
import type { FindContext } from './find.ts';
import { nodeName } from './records.ts';

interface Scope {
  readonly root: string;
  /** Whether a node below the root, or one of its descendants, can match. */
  includes(path: string): boolean;
}

export async function scopeOf(context: FindContext, pattern: Text | undefined): Promise<Scope> {
  if (pattern?.startsWith('/') !== true) return { root: '/', includes: () => true };
  const fixed = pattern.slice(0, pattern.search(/[*?[\\]|$/));
  const parent = fixed.slice(0, Math.max(1, fixed.lastIndexOf('/')));
  // Patterns ignore case.
  const prefix = fixed.toLowerCase();
  if (!isWholeName(pattern))
    return { root: parent, includes: (path) => path.toLowerCase().startsWith(prefix) };
  const stored = context.conventions.all.flatMap(
    (one) => one.pathOf?.(pattern).toLowerCase() ?? [],
  );
  const paths = new Set([prefix, ...stored]);
  return {
    root: (await isOwnRoot(context, pattern)) ? pattern : parent,
    includes: (path) => paths.has(path.toLowerCase()),
  };
}

/** Whether the node exists and cannot be part of its parent's lock. */
async function isOwnRoot({ session, conventions }: FindContext, path: Text): Promise<boolean> {
  const name = stringToText(nodeName(path));
  const mayBePart = [sequentialNodes, ...conventions.all].some(
    (one) => one.contender(name) !== undefined || one.helper?.(name) === true,
  );
  if (mayBePart || /\/\.{0,2}(?:\/|$)/.test(path)) return false;
  try {
    return (await session.exists(path)) !== undefined;
  } catch (error) {
    if (isRefused(error)) return true;
    throw error;
  }
}

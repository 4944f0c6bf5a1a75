/** Explains a denied range read, so that it is not mistaken for an empty result. */
import { FencepostError, PermissionError } from '../../../base/domain/errors.ts';
import { bytesToText, type Text } from '../../../base/domain/text.ts';
import type { EtcdConnection } from '../client/connection.ts';
import { prefixRange, type KeyRange } from '../client/key-range.ts';
import { permissionsOf, rangeOf, reads, rolesOf } from '../client/permissions.ts';
import { shellQuote } from '../../../base/platform/terminal/escape.ts';

/**
 * @param what the range that was requested, e.g. `every key` or `keys that begin with /locks`
 * @returns a PermissionError `range-refused` that names the readable ranges; other errors unchanged
 */
export async function explainRefusal(
  connection: EtcdConnection,
  error: unknown,
  what: string,
  signal: AbortSignal,
): Promise<unknown> {
  if (!(error instanceof FencepostError) || error.code !== 'permission-denied') return error;
  const user = connection.username ?? '';
  const ranges = (await readableRanges(connection, signal))?.map(toPattern);
  const first = ranges?.[0];
  return new PermissionError(
    `the roles of user "${user}" do not allow reading the whole range (${what}) on ${connection.display}`,
    {
      code: 'range-refused',
      hint:
        first === undefined
          ? "specify a readable prefix, as in fencepost ls '/locks/*'"
          : `specify a readable prefix: ${ranges?.join(', ') ?? ''}; e.g. fencepost ls ${shellQuote(first)}`,
      cause: error,
      definite: true,
    },
  );
}

/** Returns the user's readable ranges, or undefined if it cannot read its roles. */
export async function readableRanges(
  connection: EtcdConnection,
  signal: AbortSignal,
): Promise<readonly KeyRange[] | undefined> {
  const name = connection.username ?? '';
  try {
    const roles = await rolesOf(connection, name, signal);
    const found = await Promise.all(roles.map((role) => permissionsOf(connection, role, signal)));
    return found.flat().filter(reads).map(rangeOf);
  } catch (error) {
    // This lookup is best effort. The original error is still reported.
    if (error instanceof PermissionError) return undefined;
    throw error;
  }
}

export function toPattern({ from: key, end }: KeyRange): string {
  if (end === undefined) return bytesToText(key);
  const prefix = prefixRange(key).end;
  if (prefix !== undefined && Buffer.compare(end, prefix) === 0) return `${bytesToText(key)}*`;
  if (end.length === 1 && end[0] === 0) return `from ${bytesToText(key)} on`;
  const range: readonly [Text, Text] = [bytesToText(key), bytesToText(end)];
  return `from ${range[0]} up to ${range[1]}`;
}

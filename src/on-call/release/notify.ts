/**
 * `--notify COMMAND` sends the fence floor to a resource before the release. The operator's command
 * receives one JSON document on stdin and must exit with 0.
 */
import { Interrupted } from '../../base/domain/errors.ts';
import type { FencingToken } from '../../locks/model/fence.ts';
import { valueOf } from '../../base/domain/known.ts';
import type { LockDetail } from '../../locks/model/lock.ts';
import type { ReleasePreview } from '../../locks/model/release.ts';
import type { Text } from '../../base/domain/text.ts';
import { tellCommand } from '../release-log/tell-command.ts';

/** The command's input. Tokens are decimal strings in the JSON. */
export interface FloorNotice {
  readonly lock: Text;
  readonly target: string;
  readonly clusterId: string | undefined;
  /** Grant that is about to be released, as `show` prints it. */
  readonly expect: string | undefined;
  readonly owners: readonly Text[];
  /** Token of that grant. */
  readonly oldToken: FencingToken;
  /** The smallest token that the resource may accept from now on. */
  readonly floor: FencingToken;
  readonly reason: string | undefined;
}

/** Whether the resource was notified. */
export type Notified =
  | { readonly told: true; readonly floor: FencingToken }
  | { readonly told: false; readonly floor: FencingToken; readonly reason: string };

/** Returns the smallest token to accept after the release, or undefined if no token is known. */
export function floorAfter({ fence }: LockDetail, preview: ReleasePreview): bigint | undefined {
  if (fence.kind !== 'token') return undefined;
  const floors = [fence.token + 1n];
  if (preview.raisesFence !== undefined) floors.push(preview.raisesFence.to);
  if (preview.fenceFloor?.can === true) floors.push(preview.fenceFloor.atLeast);
  return floors.reduce((highest, one) => (one > highest ? one : highest));
}

/** Returns the plan's notice, or undefined if there is no floor. */
export function floorNotice(
  detail: LockDetail,
  preview: ReleasePreview,
  about: Pick<FloorNotice, 'target' | 'clusterId' | 'reason'>,
): FloorNotice | undefined {
  const floor = floorAfter(detail, preview);
  if (floor === undefined || detail.fence.kind !== 'token') return undefined;
  return {
    lock: detail.ref.name,
    ...about,
    expect: detail.identity?.expect,
    owners: (valueOf(detail.holders) ?? []).map(({ owner }) => owner),
    oldToken: detail.fence.token,
    floor,
  };
}

/**
 * Sends the notice to the command.
 * @throws {Interrupted} on Ctrl-C; the command and its children are killed or never started
 */
export async function notify(
  command: string,
  notice: FloorNotice,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<Notified> {
  const failure = signal.aborted
    ? undefined
    : await tellCommand(command, documentOf(notice), timeoutMs, signal);
  if (signal.aborted) {
    throw new Interrupted(
      { definite: true },
      'before the --notify command finished: nothing was deleted',
    );
  }
  const { floor } = notice;
  return failure === undefined ? { told: true, floor } : { told: false, floor, reason: failure };
}

function documentOf(notice: FloorNotice): string {
  return JSON.stringify({ schemaVersion: 1, kind: 'fence-floor', ...notice }, (_, value: unknown) =>
    typeof value === 'bigint' ? value.toString() : value,
  );
}

/** Evaluates the members' replies to a status request. */
import { PermissionError, TargetError, type FencepostError } from '../../../base/domain/errors.ts';
import type { EtcdMember } from './member.ts';
import type { MemberStatus } from './reads.ts';

/** One member's reply to a status request. */
export interface MemberAnswer {
  /** `host:port`. */
  readonly member: string;
  /** Undefined if the request failed or this user cannot read the status. */
  readonly status: MemberStatus | undefined;
  readonly error: FencepostError | undefined;
}

/** A member that refuses the request is still reachable. */
export function withoutStatus({ name }: EtcdMember, error: FencepostError): MemberAnswer {
  return {
    member: name,
    status: undefined,
    error: error instanceof PermissionError ? undefined : error,
  };
}

/** Whether a member is usable. One that denies the status request is assumed to be. */
export function seesLeader({ status, error }: MemberAnswer): boolean {
  return error === undefined && (status === undefined || status.leader !== undefined);
}

export function unusable(display: string, answers: readonly MemberAnswer[]): FencepostError {
  const alone = answers.length === 1 ? answers[0] : undefined;
  if (alone?.error !== undefined) return alone.error;
  const answering = answers.filter((one) => one.error === undefined);
  if (answering.length === 0) {
    return new TargetError(
      `cannot reach ${display}: ${answers.map((one) => one.error?.message ?? '').join('; ')}`,
      {
        code: 'target-unreachable',
        hint: 'check that the cluster is running and that these are its client ports',
        definite: true,
      },
    );
  }
  const each = answers.map(({ member, error }) =>
    error === undefined
      ? `member ${member} reports that the cluster has no leader`
      : `${member} does not answer`,
  );
  return new TargetError(`${display} has no leader: ${each.join(', ')}`, {
    code: 'no-leader',
    hint: 'restore a majority of connected members; reads are unreliable until then',
    definite: true,
  });
}

/** Whether enough members reply to elect a leader. */
export function canElect(answers: readonly MemberAnswer[]): boolean {
  const replying = answers.filter(({ error }) => error === undefined || error.code === 'no-leader');
  return replying.length > 1 && replying.length * 2 > answers.length;
}

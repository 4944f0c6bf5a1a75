/** Whether an instance ended without doing its work. */
import type { InstanceName } from '../../domain/run/app-report.ts';
import type { RecordedRequest } from '../engine/record.ts';
import type { InstanceState, WorldState } from '../engine/state.ts';
import { profileFor, type TimingProfile } from '../instance/profile.ts';
import { isApparentLock } from '../lock/apparent-locks.ts';
import type { ProgramFacts } from './strategy.ts';

export function gaveUp(
  name: InstanceName,
  { requests }: InstanceState,
  program: ProgramFacts,
): boolean {
  const profile = profileFor(program.profile, name);
  return !requests.some((request) => isWork(request, profile));
}

/** What it always writes before it asks for the lock, such as a log row, is not its work. */
function isWork(request: RecordedRequest, profile: TimingProfile): boolean {
  const { role, writes, committedMs, signature } = request;
  return (
    role === 'data' &&
    writes &&
    committedMs !== undefined &&
    profile.requests.get(signature)?.beforeLock !== true
  );
}

/** A script can refuse without an error, by returning nothing. */
function isRefused({ reply, signature }: RecordedRequest, { requests }: TimingProfile): boolean {
  const isNegative = reply?.status === 'rejected' || /^(?:nil|returned 0)$/.test(reply?.text ?? '');
  return isNegative && reply?.text !== requests.get(signature)?.reply;
}

/** Whether even the last run stopped at what seems to be a lock, whose lease fencepost cannot end. */
export function isShutOut({ A, B }: WorldState, program: ProgramFacts): boolean {
  const again = [...A.requests, ...B.requests].filter(({ rerun }) => rerun === true);
  const profileOf = ({ instance }: RecordedRequest): TimingProfile =>
    profileFor(program.profile, instance);
  return (
    !again.some((one) => isWork(one, profileOf(one))) &&
    again.some(
      (one) => one.role === 'data' && isApparentLock(one.text) && isRefused(one, profileOf(one)),
    )
  );
}

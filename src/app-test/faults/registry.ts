/** The implementation of each fault, and the choice of faults for a test. */
import { UsageError } from '../../domain/errors.ts';
import {
  appFaultNames,
  type AppFaultName,
  type SkippedFault,
} from '../../domain/run/app-faults.ts';
import type { EnvironmentRequest } from '../environment.ts';
import { crash } from './crash.ts';
import { cut } from './cut.ts';
import type { AppFault } from './fault.ts';
import { loseReply } from './lose-reply.ts';
import { changeLeader } from './change-leader.ts';
import { losePrimary } from './lose-primary.ts';
import { pause } from './pause.ts';

export const appFaults: Readonly<Record<AppFaultName, AppFault>> = {
  pause,
  crash,
  'lose-reply': loseReply,
  cut,
  'lose-primary': losePrimary,
  'change-leader': changeLeader,
};

export interface FaultSelection {
  readonly faults: readonly AppFaultName[];
  readonly skippedFaults: readonly SkippedFault[];
  /** The number of lock servers that the faults require. */
  readonly minServers: number;
}

/**
 * @param wanted fault names, or `all`
 * @throws {UsageError} a fault that is named does not apply
 */
export async function selectFaults(
  wanted: readonly string[],
  request: EnvironmentRequest,
): Promise<FaultSelection> {
  const faults: AppFaultName[] = [];
  const skippedFaults: SkippedFault[] = [];
  for (const fault of appFaultNames) {
    const named = wanted.includes(fault);
    if (!named && !wanted.includes('all')) continue;
    const reason = await appFaults[fault].whyNot?.(request);
    if (reason === undefined) faults.push(fault);
    else if (!named) skippedFaults.push({ fault, reason });
    else {
      throw new UsageError(`cannot inject ${fault}: ${reason}`, {
        code: 'fault-not-applicable',
        hint: 'To run only the faults that apply, use --fault all.',
        definite: true,
      });
    }
  }
  const minServers = Math.max(1, ...faults.map((fault) => appFaults[fault].minServers ?? 1));
  return { faults, skippedFaults, minServers };
}

/** Gives the lab's own servers time to answer on a busy machine. */
import { TargetError } from '../../base/domain/errors.ts';
import { SlowLab } from '../../chaos/lab/server-process.ts';

const maxAttempts = 3;

/** The errors of a lock server, or of a built-in worker, that does not answer in time. */
const lateCodes: ReadonlySet<string> = new Set([
  'target-timeout',
  'target-unreachable',
  'target-not-serving',
  'target-loading',
  'target-lost',
  'observation-failed',
  'worker-not-ready',
]);

interface SetUp {
  /** False once the first step may have run. A later error is never retried. */
  readonly isSettingUp: () => boolean;
  /** The test resource is a database of the user, not a temporary one. */
  readonly hasUserResource: boolean;
  readonly onRetry: (reason: string) => void;
}

/**
 * Repeats an execution on temporary servers if they were too slow during its setup.
 * @throws {SlowLab} after the last attempt
 */
export async function retrySlowSetUp<T>(execute: () => Promise<T>, setUp: SetUp): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await execute();
    } catch (error) {
      if (!isLate(error, setUp)) throw error;
      if (attempt === maxAttempts)
        throw new SlowLab(
          `the temporary servers did not answer in ${maxAttempts} attempts: ${error.message}`,
          { code: error.code, hint: 'the machine may be overloaded; try again', cause: error },
        );
      setUp.onRetry(error.message);
    }
  }
}

function isLate(error: unknown, { isSettingUp, hasUserResource }: SetUp): error is TargetError {
  if (!(error instanceof TargetError) || !isSettingUp()) return false;
  return error.code === 'resource-unreachable' ? !hasUserResource : lateCodes.has(error.code);
}

/**
 * Prevents concurrent installations from downloading the same packages. Correctness does not depend
 * on this lock, because a tree is installed by an atomic rename.
 */
import { dirname } from 'node:path';
import { TargetError } from '../../../base/domain/errors.ts';
import { identify, isRunning } from '../kill.ts';
import { FileLockTimeout, withFileLock } from '../../../base/platform/files/file-lock.ts';
import { makeFolder } from '../../../base/platform/files/make-folder.ts';

const waitDeadlineMs = 15 * 60_000;
const pollMs = 200;

/** Runs `work` while holding the lock. Takes over the lock if its holder has exited. */
export async function withInstallLock(
  file: string,
  report: (line: string) => void,
  work: () => Promise<void>,
): Promise<void> {
  makeFolder(dirname(file));
  const self = await identify(process.pid);
  try {
    await withFileLock(file, work, {
      timeoutMs: waitDeadlineMs,
      retryMs: pollMs,
      // The start time prevents a long wait for an unrelated process that reuses the ID.
      owner: `${process.pid} ${self?.startTime ?? ''}`,
      isStale,
      onWait: () => {
        report('waiting for another installation to finish');
      },
    });
  } catch (error) {
    if (!(error instanceof FileLockTimeout)) throw error;
    throw new TargetError(`timed out waiting for another installation to release "${file}"`, {
      code: 'install-locked',
      hint: 'if no installation is running, remove that file',
      definite: true,
    });
  }
}

async function isStale(owner: string): Promise<boolean> {
  const [, pid, startTime = ''] = /^(\d+) (.*)$/.exec(owner) ?? [];
  return pid === undefined || !(await isRunning({ pid: Number(pid), startTime }));
}

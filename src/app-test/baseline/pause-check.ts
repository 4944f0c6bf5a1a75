/**
 * Checks that a container's `pause` command works. Silence alone proves nothing, because a program
 * whose request is held is silent too. So the paused program gets its reply, and must react to it
 * only after `resume`.
 */
import type { PausePoint } from '../../chaos/model/app-report.ts';
import type { Executor } from '../engine/executor.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import type { TimingProfile } from '../instance/profile.ts';
import { reactionMs } from '../testbed/timing.ts';

/** @throws {Inconclusive} */
export async function requireEffectivePause(
  executor: Executor,
  point: PausePoint,
  { sectionMs }: TimingProfile,
): Promise<void> {
  const instance = await executor.start('A', { breakpoint: { point, at: 'request' } });
  const { valve, program } = instance;
  await executor.waitFor(() => valve.isHolding || executor.completion.isFinished(instance));
  if (!valve.isHolding) throw notProven(`the program did not send ${point.request}`);
  const readEvidence = await program.pause();
  const activity = (): unknown[] => [
    program.container?.bytesSent,
    program.ended,
    instance.triggers.get('A'),
  ];
  const before = activity();
  const hasReacted = (): boolean => activity().some((value, index) => value !== before[index]);
  valve.proceed();
  const keptRunning = await executor.waitFor(hasReacted, reactionMs + 2 * sectionMs);
  const missing = (await readEvidence()).find(({ holds }) => !holds);
  if (missing !== undefined) throw notProven(missing.fact);
  if (keptRunning) throw notProven('the program finished its work during the pause');
  await program.resume();
  if (!(await executor.waitFor(hasReacted)))
    throw notProven('the program did nothing after app.container.resume');
}

function notProven(reason: string): Inconclusive {
  return new Inconclusive(
    'pause-not-proven',
    `the container failed the pause check: ${reason}`,
    'app.container.pause must freeze the container named ${container}, and app.container.resume must unfreeze it.',
  );
}

/** Observes a lock as `show` does, with hooks for changing the server between reads. */
import { onTestFinished } from 'vitest';
import { judgeLiveness } from '../../../../src/locks/model/liveness.ts';
import { parseText } from '../../../../src/base/domain/text.ts';
import { noRenewal } from '../../../../src/on-call/release/guards/owner.ts';
import { forever } from '../backend/subject.ts';
import { openTarget } from '../../systems/redis/redis-seeder.ts';

interface Options {
  readonly forMs?: number;
  readonly convention?: string;
  readonly holder?: string;
  readonly afterInspect?: () => Promise<unknown>;
  readonly afterFirstPoll?: () => Promise<unknown>;
}

interface Observed {
  readonly verdict: string;
  readonly outcome: string;
  /** The state of the `no-renewal` guard. */
  readonly guard: string;
}

export async function observe(
  target: string,
  name: string,
  options: Options = {},
): Promise<Observed> {
  const { forMs = 'auto', convention, holder, afterInspect, afterFirstPoll } = options;
  const backend = await openTarget(target);
  onTestFinished(() => backend.close());
  const ref = {
    name: parseText(name),
    ...(convention === undefined ? {} : { convention }),
    ...(holder === undefined ? {} : { holder: parseText(holder) }),
  };
  const lock = await backend.inspect(ref, forever);
  if (lock === undefined) throw new Error(`${name} does not exist`);
  await afterInspect?.();
  let hook: Promise<unknown> | undefined;
  const sample = await backend.sample(lock, forMs, forever, () => {
    hook ??= afterFirstPoll?.();
  });
  await hook;
  const { verdict } = judgeLiveness(lock, sample);
  return { verdict, outcome: sample.outcome, guard: noRenewal({ detail: lock, sample }).state };
}

/** An operation may have nothing to do until another has finished, as a worker after `enqueue`. */
import type { CompiledOperation, CompiledWork } from './compile.ts';
import { inTurnOrder, operationPairs } from './orders.ts';
import { playAll, type PlayOrder } from './replayer.ts';
import { isClean } from './samples.ts';

/** Gives each dependent operation the first other one after which it can be the victim of a fault. */
export async function withPreludes(
  work: CompiledWork,
  dependent: readonly string[],
  play: PlayOrder,
): Promise<CompiledWork> {
  const candidates = work.operations
    .flatMap(({ name }) => name ?? [])
    .filter((name) => !dependent.includes(name));
  const operations = [];
  for (const operation of work.operations) {
    const own = dependent.includes(operation.name ?? '') ? candidates : [];
    operations.push({ ...operation, prelude: await findPrelude(work, operation, own, play) });
  }
  return { ...work, operations };
}

async function findPrelude(
  work: CompiledWork,
  operation: CompiledOperation,
  candidates: readonly string[],
  play: PlayOrder,
): Promise<string | undefined> {
  const pairs = operationPairs(work).filter(([first]) => first.operation === operation);
  for (const prelude of candidates) {
    const orders = pairs.map(([first, second]) => inTurnOrder([{ ...first, prelude }, second]));
    const results = await playAll(play, orders);
    const finishes = results
      .flatMap(({ statements }) => statements)
      .every(({ worker, outcome }) => worker !== 'A' || outcome === 'committed');
    // An invariant may be written for only two workers.
    if (finishes && results.every(isClean)) return prelude;
  }
  return undefined;
}

/**
 * The only source of the verdict `stuck`. A proof is a contradiction that no healthy set-up
 * produces. A time, a silence, a cycle or a guess about the library is none. Pure.
 */
import { jobEnded } from './diagnosis.ts';
import { hasJobEnded, type LockJob } from './job.ts';
import type { LockSnapshot } from './lock.ts';

declare const proven: unique symbol;
/** The sentence that states the contradiction. */
export type StuckProof = string & { readonly [proven]: true };

/** A table lacks the row that its library requires, or one grant outlasts the operator's own limit. */
const contradictions: readonly string[] = ['missing-row', 'over-max-hold'];

/** @param isActive the holder was seen to work, which puts the end of its job in doubt */
export function proofOf(
  { notes }: LockSnapshot,
  job: LockJob | undefined,
  isActive: boolean,
): StuckProof | undefined {
  const note = notes.find(({ code }) => contradictions.includes(code));
  const ended = hasJobEnded(job) && !isActive ? jobEnded.text : undefined;
  return (note?.text ?? ended) as StuckProof | undefined;
}

/** The lines below a listing that lead to a bulk release. */
import { countWord } from '../../base/domain/amount.ts';
import { shellQuote } from '../../base/platform/terminal/escape.ts';
import type { StuckSummary } from './stuck.ts';

export interface OwnerSummary {
  readonly locks: number;
  /** The owners that have many of the locks, the greatest first. */
  readonly owners?: readonly { readonly owner: string; readonly locks: number }[];
  /** The values of `--owner` and `--save`. */
  readonly selection?: Readonly<Record<'owner' | 'file', string | undefined>>;
  /** Those that have the value of `--owner` only as a part of their name. */
  readonly similarOwners?: readonly string[];
  /** Only with `--stuck`. */
  readonly stuck?: StuckSummary;
}

export function ownerLines(summary: OwnerSummary): readonly string[] {
  const similar = (summary.similarOwners ?? []).map((one) => shellQuote(one)).join(', ');
  const notSelected = similar === '' ? [] : [`not selected, but with a similar owner: ${similar}`];
  return [...notSelected, ...releaseLines(summary)];
}

/** The next step towards the release of one worker's locks, or of locks that are all stuck. */
function releaseLines({ owners = [], selection, locks, stuck }: OwnerSummary): readonly string[] {
  const { owner, file } = selection ?? {};
  if (owner !== undefined && locks === 0)
    return [`no listed lock has the owner ${shellQuote(owner)}`];
  if (file !== undefined) return [];
  if (owner !== undefined || (locks > 1 && stuck?.proven === locks))
    return ['to release these, add --save FILE, then run `fencepost release --from FILE`'];
  return owners
    .slice(0, 2)
    .map(
      (one) => `${countWord(one.locks)} locks have one owner: add --owner ${shellQuote(one.owner)}`,
    );
}

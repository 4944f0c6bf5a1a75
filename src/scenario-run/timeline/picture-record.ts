/** The lock service's lane: each observed record's owner, lifetime and cause of removal. */
import type { TimedEvent } from '../../locks/history/model/timed-events.ts';
import type { PictureBar, PictureMark } from '../../base/domain/run-picture.ts';
import type { IndexedLock } from '../../locks/history/model/history.ts';
import { atText, toMs, type Lanes } from './picture-lanes.ts';

/** Returns one bar for each interval in which the record had the same owner. */
export function recordBars(lock: IndexedLock, lanes: Lanes, endMs: number): readonly PictureBar[] {
  const lane = lanes.service(lock.name);
  const bars: PictureBar[] = [];
  let open: { owner: string; fence: bigint | undefined; fromMs: number } | undefined;
  const close = (atMs: number): void => {
    if (open === undefined) return;
    const { owner, fence, fromMs } = open;
    const grant = grantOf(lock, owner, fence);
    const name = fence === undefined ? owner : `${owner} (fence ${fence})`;
    const seen = `seen from ${atText(fromMs)}, gone by ${atText(atMs)}`;
    const text = fence === undefined ? '' : `${fence}`;
    bars.push({
      lane,
      kind: 'record',
      fromMs,
      toMs: atMs,
      grant,
      text,
      about: `record of ${name}: ${seen}`,
    });
    open = undefined;
  };
  for (const fact of lock.observations) {
    const atMs = toMs(fact.timeNs);
    const shown = shownOwner(fact);
    if (shown === undefined) continue;
    if (shown.owner === open?.owner) continue;
    close(atMs);
    if (shown.owner !== undefined) open = { owner: shown.owner, fence: fact.fence, fromMs: atMs };
  }
  close(endMs);
  return bars;
}

/** Returns the record's owner after the observation, or undefined if it does not show the state. */
function shownOwner(
  fact: TimedEvent<'observation'>,
): { readonly owner: string | undefined } | undefined {
  switch (fact.fact) {
    case 'lock-state':
      return fact.absent === true ? { owner: undefined } : { owner: fact.owner };
    case 'expiry':
    case 'removal':
      return { owner: undefined };
    // A grant may be read from the service's history long after it was made.
    case 'grant':
    case 'effect-row':
    case 'read-to-end':
      return undefined;
  }
}

function grantOf(lock: IndexedLock, owner: string, fence: bigint | undefined): number {
  const found = lock.grants.find(
    (grant) => grant.owner === owner && (fence === undefined || grant.fence === fence),
  );
  return found?.index ?? 0;
}

/** Marks how each record ended, as reported by the service. */
export function recordMarks(lock: IndexedLock, lanes: Lanes): readonly PictureMark[] {
  const lane = lanes.service(lock.name);
  return lock.observations.flatMap((fact) => {
    if (fact.fact !== 'expiry' && fact.fact !== 'removal') return [];
    const cause = fact.cause ?? fact.fact;
    const tone = cause === 'unknown' ? 'unknown' : 'gone';
    const about = `${fact.owner ?? 'the record'}: ${cause}; ${fact.witness}`;
    return [{ lane, atMs: toMs(fact.timeNs), tone, text: cause, about }];
  });
}

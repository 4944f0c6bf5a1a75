/** Keeps the grants of a log until their ends are known, so that they come out in the order of their starts. */
import type { FenceRecord } from '../model/fence.ts';

/** A record that the rest of the log can still change. It is open while it has `holding` as its end. */
export type LoggedGrant = { -readonly [Key in keyof FenceRecord]: FenceRecord[Key] };

/** Beyond this, one long hold no longer keeps the later grants in memory, and is listed after them. */
const maxQueued = 20_000;

export class GrantQueue {
  #grants: LoggedGrant[] = [];

  add(grant: LoggedGrant): void {
    this.#grants.push(grant);
  }

  /** Removes and returns the ended grants that are next in order. */
  takeEnded(): readonly FenceRecord[] {
    const all = this.#grants;
    const first = all.findIndex(isOpen);
    if (all.length - first <= maxQueued) return all.splice(0, first === -1 ? all.length : first);
    this.#grants = all.filter(isOpen);
    return all.filter((grant) => !isOpen(grant));
  }
}

function isOpen({ ended }: FenceRecord): boolean {
  return ended.how === 'holding';
}

/** The end of a grant that outlasts the readable log. `heldAt` is the last time that the log shows it. */
export function outlasting(isLogWhole: boolean, heldAt: string | undefined): FenceRecord['ended'] {
  const reason = isLogWhole ? 'held at the end of the log' : 'held where the log breaks off';
  return heldAt === undefined ? { how: 'unknown', reason } : { how: 'unknown', reason, heldAt };
}

/** Drops the reply to one worker request after the server has executed it. */
import type { Fault } from './fault.ts';
import { createDrop, type Dropper } from './drop.ts';

/** @param broken overrides parts of the default injector */
export function createLoseReply(broken: Partial<Dropper> = {}): Fault {
  const name = 'lose-reply';
  const title = 'lose exactly one reply to a worker whose request arrived';
  return createDrop({ name, title, what: 'reply' }, broken);
}

export const loseReply: Fault = createLoseReply();

/** Drops one worker request before it reaches the server. */
import type { Fault } from './fault.ts';
import { createDrop, type Dropper } from './drop.ts';

/** @param broken overrides parts of the default injector */
export function createLoseRequest(broken: Partial<Dropper> = {}): Fault {
  const name = 'lose-request';
  const title = 'lose exactly one request of a worker on its way to the server';
  return createDrop({ name, title, what: 'request' }, broken);
}

export const loseRequest: Fault = createLoseRequest();

/** One request of a worker is lost in flight: the server never hears of it. */
import type { Fault } from './fault.ts';
import { createDrop, type Dropper } from './drop.ts';

/** @param broken what of the shipped injector is swapped out */
export function createLoseRequest(broken: Partial<Dropper> = {}): Fault {
  const name = 'lose-request';
  const title = 'lose exactly one request of a worker on its way to the server';
  return createDrop({ name, title, what: 'request' }, broken);
}

export const loseRequest: Fault = createLoseRequest();

/** One request of a worker is lost on its way: the server never hears of it. */
import type { Fault } from './fault.ts';
import { createDrop, type Swallower } from './drop.ts';

/** @param broken what of the shipped injector is swapped out */
export function createLoseRequest(broken: Partial<Swallower> = {}): Fault {
  const name = 'lose-request';
  const title = 'lose exactly one request of a worker on its way to the server';
  return createDrop({ name, title, what: 'request' }, broken);
}

export const loseRequest: Fault = createLoseRequest();

/** A thread of the crew: takes one order after the other. */
import { parentPort, type Transferable } from 'node:worker_threads';
import { ownBuffers } from '../model/table-parts.ts';
import type { Answers, Order } from './orders.ts';
import { readPart } from './read-part.ts';

parentPort?.on('message', (order: Order) => {
  void (order.kind === 'read' ? read(order) : judge(order));
});

async function read(order: Extract<Order, { kind: 'read' }>): Promise<void> {
  const part = await readPart(order);
  answer(part, part === undefined ? [] : ownBuffers(part.part));
  // While others put the parts together: it takes as long as a hundred thousand lines.
  await import('./judge-some.ts');
}

async function judge(order: Extract<Order, { kind: 'judge' }>): Promise<void> {
  const { judgeSome } = await import('./judge-some.ts');
  answer(judgeSome(order));
}

function answer(what: Answers[Order['kind']], transfer: readonly Transferable[] = []): void {
  parentPort?.postMessage(what, transfer);
}

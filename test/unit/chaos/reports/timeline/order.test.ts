import { expect, test } from 'vitest';
import { orderSentence } from '../../../../../src/chaos/reports/timeline/order.ts';
import type { PictureEvent } from '../../../../../src/chaos/reports/timeline/picture.ts';

function event(actor: string | undefined, label: string, rest: Partial<PictureEvent> = {}) {
  return { actor, label, about: label, kind: 'request', tone: 'ok', ...rest } as const;
}

test('names each turn, and keeps the conflict of a long one', () => {
  const reads = ['a', 'b', 'c', 'd', 'e'].map((key) => event('A', `GET ${key}`));
  const events = [
    event('A', 'x (token 1)', { kind: 'acquire' }),
    ...reads,
    event('A', 'GET stock', { conflict: true }),
    event(undefined, 'lose-primary', { kind: 'note' }),
    event('B', 'SET stock'),
    event('A', 'release', { kind: 'release', tone: 'refused' }),
  ];
  expect(orderSentence(events)).toBe(
    'Ordering: A: acquired, …, GET stock → servers: lose-primary → B: SET stock → A: release (no effect).',
  );
  expect(orderSentence(reads)).toBeUndefined();
});

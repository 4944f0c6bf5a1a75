import { expect, test } from 'vitest';
import { known } from '../../../../src/base/domain/known.ts';
import type { LockSnapshot } from '../../../../src/locks/model/lock.ts';
import { stringToText } from '../../../../src/base/domain/text.ts';
import { WordSearch } from '../../../../src/on-call/triage/word-search.ts';
import { lockOf } from '../../../helpers/looks.ts';

const [owner, application] = [stringToText('71'), stringToText('Billing (v1.2)')];
const holder = { owner, place: known({ source: 'session' }), holds: 1 };

test.each<[string, Partial<LockSnapshot>]>([
  ['holder', { holders: known([{ ...holder, application }]) }],
  ['waiter', { waiters: { kind: 'exact', list: [{ position: 1, owner, application }] } }],
  ['blocked session', { chain: [{ session: owner, depth: 1, application }] }],
])('a word finds the application of a %s, as plain text', (_who, facts) => {
  const lock = { ...lockOf({}), ...facts };
  expect(new WordSearch('billing (v1.').describes(lock)).toBe(true);
  expect(new WordSearch('b.lling').describes(lock)).toBe(false);
});

import { expect, test } from 'vitest';
import { nearestName } from '../../../../src/base/domain/nearest.ts';

test.each([
  ['relaese', 'release'],
  ['SHWO', 'show'],
  ['unrelated', undefined],
])('the nearest name to %s is %s', (word, expected) => {
  expect(nearestName(word, ['release', 'show', 'watch'])).toBe(expected);
});

/** A test on the user's servers gets the lock names that the lab found for the same file. */
import { expect, it } from 'vitest';
import {
  rememberedLockNames,
  rememberLockNames,
} from '../../../src/app-test/lock/remembered-names.ts';
import { scratchFolder } from '../../helpers/app-harness.ts';

it('keeps the whole names of each file until a later test finds others', () => {
  const env = { XDG_STATE_HOME: scratchFolder() };
  rememberLockNames(env, 'app.yaml', ['lock:bonus', 'lock:order:*']);
  rememberLockNames(env, 'app.yaml', []);
  expect(rememberedLockNames(env, './app.yaml')).toEqual(['lock:bonus']);
  expect(rememberedLockNames(env, 'other.yaml')).toEqual([]);
});

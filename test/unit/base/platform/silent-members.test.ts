import { describe, expect, test, vi } from 'vitest';
import { deferred } from '../../../../src/base/domain/deferred.ts';
import { TargetError } from '../../../../src/base/domain/errors.ts';
import {
  firstToConnect,
  IdleCheck,
  pollMembers,
  responsiveFirst,
} from '../../../../src/base/platform/silent-members.ts';
import { until } from '../../../helpers/until.ts';

const never = () => deferred<never>().promise;
const answering = (text: string) => ({ reply: () => Promise.resolve(text) });
const longerThanTheTestMs = 3_600_000;

function poll(
  members: readonly { reply(): Promise<string> }[],
  graceMs: number,
  minorityWaitMs?: number,
) {
  return pollMembers(members, {
    query: (member) => member.reply(),
    isAnswer: (text) => text !== 'refused',
    unanswered: () => 'silent',
    graceMs,
    minorityWaitMs,
  });
}

describe('pollMembers', () => {
  test('waits for a silent member once, and again after it has replied', async () => {
    const late = deferred<string>();
    const silent = { reply: vi.fn(() => late.promise) };
    const members = [silent, answering('b'), answering('c')];
    expect(await poll(members, 1)).toEqual(['silent', 'b', 'c']);
    expect(await poll(members, longerThanTheTestMs)).toEqual(['silent', 'b', 'c']);
    expect(silent.reply).toHaveBeenCalledOnce();
    expect(responsiveFirst(members).at(-1)).toBe(silent);
    late.resolve('a');
    expect(await poll(members, longerThanTheTestMs)).toEqual(['a', 'b', 'c']);
    expect(responsiveFirst(members)[0]).toBe(silent);
  });

  test('can limit the wait for a silent majority', async () => {
    const members = [answering('a'), { reply: never }, { reply: never }];
    expect(await poll(members, 1, 1)).toEqual(['a', 'silent', 'silent']);
  });

  test('does not settle for the answer of a minority', async () => {
    const slow = { reply: () => new Promise<string>((resolve) => setTimeout(resolve, 50, 'c')) };
    expect(await poll([answering('a'), answering('refused'), slow], 1)).toEqual([
      'a',
      'refused',
      'c',
    ]);
  });
});

describe('firstToConnect', () => {
  const connection = () => ({ close: vi.fn(() => Promise.resolve()) });

  test('passes a silent member, and closes its late connection', async () => {
    const [slow, fast] = [connection(), connection()];
    const late = deferred<typeof slow>();
    expect(await firstToConnect([late.promise, Promise.resolve(fast)], (one) => one)).toBe(fast);
    late.resolve(slow);
    await until('the late connection is closed', () => slow.close.mock.calls.length === 1);
    expect(fast.close).not.toHaveBeenCalled();
  });

  test('returns the error of each member', async () => {
    const refuse = (code: string) => Promise.reject(new TargetError('refused', { code }));
    expect(await firstToConnect(['a', 'b'], refuse)).toMatchObject([{ code: 'a' }, { code: 'b' }]);
  });
});

test.each([
  ['answers', () => Promise.resolve(true), () => Promise.resolve('other'), undefined],
  ['is unusable', () => Promise.resolve(false), () => Promise.resolve('other'), 'other'],
  ['is silent', never, () => Promise.resolve('other'), 'other'],
  ['is silent like all others', never, never, undefined],
])('checks an idle connection whose member %s', async (_what, ping, search, expected) => {
  expect(await new IdleCheck().replacement(ping, search)).toBe(expected);
});

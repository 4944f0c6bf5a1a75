/** The end of a session counts as a crash only if A could not write without that session. */
import { expect, test } from 'vitest';
import type { TrialFacts } from '../../../src/app-test/record/trial.ts';
import { endedWritingSession } from '../../../src/app-test/verdict/interruptions.ts';
import { partial } from '../../helpers/partial.ts';

const session = { channel: 'db', connection: 1 };

test.each([
  ['the session of the lock', [session], true],
  ['another connection', [{ ...session, connection: 2 }], false],
  [
    'another server, whose connection has the same number',
    [{ ...session, channel: 'cache' }],
    false,
  ],
  ['both that session and another', [session, { ...session, connection: 2 }], false],
])('A writes through %s', (_, connections, isCrash) => {
  const write = { instance: 'A', role: 'data', writes: true, committedMs: 1 } as const;
  const facts = partial<TrialFacts>({
    events: [{ kind: 'expire', text: 'session' }],
    requests: [
      { instance: 'A', lockEffect: 'acquire', ...session },
      ...connections.map((connection) => ({ ...write, ...connection })),
    ],
  });
  expect(endedWritingSession(facts)).toBe(isCrash);
});

import { expect, it } from 'vitest';
import type { Instance } from '../../../src/app-test/instance/instance.ts';
import { profileOf } from '../../../src/app-test/instance/profile.ts';
import { Trace } from '../../../src/app-test/traffic/trace.ts';
import { partial } from '../../helpers/partial.ts';

it('does not take a script that the server had not cached for a write at start-up', () => {
  const trace = new Trace();
  const send = (status: 'resend' | 'accepted') => {
    const exchange = trace.add('A', 'lock', { text: 'EVAL 149c5a8b job', effect: 'write' }, false);
    exchange.reply = { text: status, status };
    trace.complete(exchange);
  };
  send('resend');
  send('accepted');
  const instance = { valve: { trace }, program: { ended: 'exit 0' }, startedMs: 0 };
  expect(profileOf(partial<Instance>(instance), []).writesAtStartup).toBe(false);
});

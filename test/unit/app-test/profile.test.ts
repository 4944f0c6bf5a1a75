import { expect, it } from 'vitest';
import type { Instance } from '../../../src/app-test/instance/instance.ts';
import { profileOf } from '../../../src/app-test/instance/profile.ts';
import { markRenewal } from '../../../src/app-test/lock/attribution.ts';
import type { InstanceGrant } from '../../../src/app-test/lock/grant.ts';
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

it.each([
  ['server', ['EXPIRE lock']],
  ['never', ['EXPIRE worker', 'EXPIRE lock']],
])('for a lock whose expiry is %s, the renewals of the lock are %j', (expiry, texts) => {
  const trace = new Trace();
  const renewals = ['worker', 'lock'].map((record) => {
    const exchange = trace.add('A', 'lock', { text: `EXPIRE ${record}`, effect: 'write' }, true);
    markRenewal(exchange, record, 'renew');
    return exchange;
  });
  const instance = {
    ...{ valve: { trace }, program: { ended: 'exit 0' }, startedMs: 0 },
    process: { testbed: { file: { app: {} } } },
  };
  const grant = partial<InstanceGrant>({ record: 'lock', entry: { id: 'a', expiry }, fromMs: 0 });
  const profile = profileOf(partial<Instance>(instance), [grant]);
  const textOf = (signature: string) => renewals.find((one) => one.signature === signature);
  expect(profile.renewals).toHaveLength(2);
  expect(profile.lockRenewals.map((one) => textOf(one)?.request.text)).toEqual(texts);
});

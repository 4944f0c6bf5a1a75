import { expect, it } from 'vitest';
import { TargetError } from '../../../src/base/domain/errors.ts';
import { scratchFolder } from '../../helpers/app-harness.ts';
import { catalog } from '../../helpers/chaos.ts';
import { runShipped } from './run-classic.ts';

it('gives the code of the error with which the lab refuses a scenario', async () => {
  const refusal = new TargetError('cannot move the clock', { code: 'lab-clock-unsupported' });
  const driver = { open: () => Promise.reject(refusal) };
  const place = { kind: 'redis', driver, folder: scratchFolder() };
  expect(await runShipped('server-clock-forward', place, catalog.findFault)).toMatchObject({
    outcome: 'unreachable',
    problems: ['cannot move the clock'],
    errorCode: 'lab-clock-unsupported',
  });
});

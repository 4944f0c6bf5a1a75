import { describe, expect, it } from 'vitest';
import { hasJobEnded, isJobLive, type LockJob } from '../../../../src/locks/model/job.ts';
import { parseText } from '../../../../src/base/domain/text.ts';
import { jobCell, jobJson, jobLine, jobStateCell } from '../../../../src/on-call/reports/job.ts';

const facts = {
  framework: 'Sidekiq',
  id: parseText('a1'),
  className: parseText('SyncLedger'),
  shortArguments: parseText('42'),
};
const running: LockJob = { ...facts, state: 'running', host: parseText('web-1') };
const missing: LockJob = {
  framework: 'Celery',
  state: 'unknown',
  reason: 'a running task leaves no record',
  isMissing: true,
};

describe('the job of a lock', () => {
  it('names its class, arguments and host', () => {
    expect(jobCell(running)).toBe('SyncLedger(42)');
    expect(jobStateCell(running)).toContain('web-1');
    expect(jobLine(running)).toMatch(/SyncLedger\(42\).*web-1/);
    expect(jobJson(running)).toEqual({
      state: 'running',
      framework: 'Sidekiq',
      id: 'a1',
      class: 'SyncLedger',
      arguments: '42',
      host: 'web-1',
    });
  });

  it('is neither live nor ended if it is only missing', () => {
    expect([isJobLive(missing), hasJobEnded(missing)]).toEqual([false, false]);
    expect(jobCell(missing)).toBeUndefined();
    expect(jobLine(missing)).toContain(missing.reason);
    expect(jobJson(missing)).toMatchObject({ state: 'unknown', missing: true });
  });
});

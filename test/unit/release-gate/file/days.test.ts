import { expect, test } from 'vitest';
import { combineChecks } from '../../../../src/release-gate/audit/registry.ts';
import { parseChecklist } from '../../../../src/release-gate/file/checklist-schema.ts';
import { parseWaivers } from '../../../../src/release-gate/file/waivers-schema.ts';
import { auditSuites } from '../../../../src/systems/registry.ts';

const checks = combineChecks(await auditSuites());
const nowMs = Date.parse('2027-01-02T00:00:00Z');

function waiverExpiry(expires: string) {
  const waivers = [{ id: 'R04', scope: '*', reason: 'planned', owner: 'Team', expires }];
  return parseWaivers(JSON.stringify({ version: 1, waivers }), 'w.yaml', checks, nowMs)[0]?.expires;
}

function answerExpiry(expires: string) {
  const answer = { who: 'Team', when: '31 Dec 2026', expires, text: 'reviewed' };
  const text = JSON.stringify({ version: 1, service: 'pay', points: { ttl: { answer } } });
  return parseChecklist(text, 'c.yaml', checks, nowMs).points.get('ttl')?.answer?.expires;
}

test.each(['2027/03/01', '2027-3-1', '1 Mar 2027', '01-MAR-2027', 'March 1, 2027'])(
  '%s is the first of March',
  (day) => {
    expect([waiverExpiry(day), answerExpiry(day)]).toEqual(['2027-03-01', '2027-03-01']);
  },
);

test.each(['01/03/2027', '30 Feb 2027', '1 Mat 2027', '2027/00/01'])('%s is refused', (day) => {
  expect(() => waiverExpiry(day)).toThrow(/2027-01-31|not a date/);
  expect(() => answerExpiry(day)).toThrow(expect.objectContaining({ code: 'bad-checklist' }));
});

import { describe, expect, test } from 'vitest';
import { draftChecklist, withAnswers } from '../../../../src/release-gate/checklist/draft.ts';
import { suite } from '../../../../src/systems/etcd/audit/suite.ts';
import { allChecks } from '../../../helpers/audit-checks.ts';
import { parseChecklist } from '../../../../src/release-gate/file/checklist-schema.ts';
import type { Answer } from '../../../../src/release-gate/model/checklist.ts';
import { pointIds, type PointId } from '../../../../src/locks/model/audit/point-ids.ts';

const nowMs = Date.parse('2026-12-10T12:00:00Z');
const parse = (text: string) => parseChecklist(text, 'c.yaml', allChecks, nowMs);
const answer: Answer = {
  who: 'Ana "A" Lima',
  when: '2026-12-01',
  expires: '2027-06-01',
  text: 'two\nlines: # and a comment',
  link: undefined,
  satisfied: true,
};

describe('a checklist draft', () => {
  const draft = {
    service: 'orders: "west"',
    system: { kind: 'etcd', suite },
  };

  test('is valid, includes all points and preserves answers', () => {
    const { who, when, expires, text } = answer;
    const texts = new Map<PointId, string>([
      ['writers', text],
      ['isolation', text],
    ]);
    const { service, lock, points } = parse(
      withAnswers(draftChecklist(draft), texts, { who, when, expires }),
    );
    expect(service).toBe(draft.service);
    expect([...points.keys()]).toEqual(pointIds);
    expect(points.get('writers')?.answer).toEqual(answer);
    expect(points.get('isolation')?.checks).toEqual(['E05', 'E06']);
    expect(lock).toEqual({ system: 'etcd' });
  });

  test('is valid without answers', () => {
    expect(parse(draftChecklist(draft)).points.size).toBe(12);
  });
});

const signed = 'who: Ana, when: "2026-12-01", expires: "2027-06-01", text: all of them';
describe('a checklist', () => {
  test('may name its lock system in capitals', () => {
    const { lock } = parse('version: 1\nservice: orders\nlock: { system: REDIS }\npoints: {}');
    expect(lock).toEqual({ system: 'redis' });
  });

  test.each([
    ['scpoe: {}', /c\.yaml:4:3: unknown checklist question "scpoe"/],
    ['isolation: { checks: [R04, R404] }', /c\.yaml:4:30: unknown check "R404"/],
    ['isolation: { maxAge: 7 }', /c\.yaml:4:24: duration "7" has no unit/],
    [`writers: { answer: { ${signed.replace('2026-12-01', '2026-12-24')} } }`, /is in the future/],
    [`writers: { answer: { ${signed.replace('2027-06-01', '2026-11-01')} } }`, /is not after/],
    ['writers: { answer: { who: Ana } }', /"expires" is missing/],
  ])('rejects %j with a specific error', (text, message) => {
    expect(() => parse(`version: 1\nservice: s\npoints:\n  ${text}\n`)).toThrow(message);
  });
});

/** What closes a question, and what does not. */
import { expect, test } from 'vitest';
import { withServices } from '../../../../../src/release-gate/checklist/evidence.ts';
import type { SavedEvidence } from '../../../../../src/release-gate/checklist/evidence.ts';
import { judgeChecklist } from '../../../../../src/release-gate/checklist/judge.ts';
import type { CollectSubject } from '../../../../../src/release-gate/commands/checklist/collect-plan.ts';
import type { ChecklistOptions } from '../../../../../src/release-gate/commands/checklist/options.ts';
import { forecastLines } from '../../../../../src/release-gate/commands/checklist/forecast.ts';
import {
  remedyFor,
  unfitForLabText,
} from '../../../../../src/release-gate/commands/checklist/remedy.ts';
import type { Io } from '../../../../../src/cli/io.ts';
import { decisionSpan, waiverLines } from '../../../../../src/release-gate/reports/decision.ts';
import { partial } from '../../../../helpers/partial.ts';
import { waiverFor } from '../../../../helpers/checklist.ts';
import {
  changed,
  checklist,
  explored,
  interrupted,
  nextStep,
  nowMs,
  sample,
  saved,
  staging,
  unproven,
  verdict,
  violated,
  type Run,
} from './saved-tests.ts';

const judge = (runs: readonly Run[], more: Partial<SavedEvidence> = {}) =>
  judgeChecklist(checklist, { ...saved(runs), ...more }, true);
const sourcesOf = (...args: Parameters<typeof judge>) =>
  judge(...args).points.flatMap(({ sources }) => sources);

test.each<[string, Run, Run]>([
  ['an interrupted test of the same code', { pause: violated }, { pause: interrupted }],
  [
    'an interrupted test of new code',
    { pause: { ...violated, ...changed } },
    { pause: interrupted },
  ],
  ['an inconclusive test', { pause: { ...violated, ...changed } }, { pause: unproven }],
  [
    'an inconclusive test in the lab',
    { 'lose-primary': { ...sample, ...violated, ...changed } },
    { pause: {}, 'lose-primary': unproven },
  ],
])('a violation outlasts %s', (_name, failed, later) => {
  expect(judge([failed, later]).testsVerdict).toBe('failed');
  expect(judge([failed, later, explored]).testsVerdict).toBe('passed');
});

test('after an interruption, only a violation of earlier code is tested again', () => {
  const lab = { lab: true as const, allow: [] };
  expect(nextStep([{ pause: violated }, { pause: interrupted }], staging, lab)).toBeUndefined();
  const earlier = { pause: { ...violated, ...changed } };
  expect(nextStep([earlier, { pause: interrupted }], staging, lab)).toContain('pause');
});

test('an inconclusive fault shows its hint, and is dropped once the file no longer lists it', () => {
  const stop = { ...unproven, hint: 'List the other faults.' };
  expect(sourcesOf([explored, { stop }]).map(({ text }) => text)).toContainEqual(
    expect.stringContaining('not proven. List the other faults.'),
  );
  const edited = [{ stop: { ...stop, ...changed } }];
  expect(nextStep(edited)).not.toContain('stop');
  expect(judge([...edited, explored]).testsVerdict).toBe('passed');
});

const limit = { isPartial: true, isLimited: true };
const limited: Run = { pause: limit, 'lose-primary': limit };

test.each<[string, Run]>([
  ['a fault that the file no longer lists', { overlap: { ...unproven, ...changed } }],
  ['a test that reached its deadline', { pause: { ...unproven, isPartial: true } }],
  ['an inconclusive test with a limit', { pause: { ...unproven, ...limit } }],
])('a pass with a limit closes the question of %s', (_name, earlier) => {
  expect(judge([earlier, limited]).points).toEqual(judge([{}, limited]).points);
});

test.each<[string, Run]>([
  ['a violation', { overlap: { ...violated, ...changed } }],
  ['a doubtful violation', { overlap: { ...unproven, ...changed, hasUnconfirmedViolation: true } }],
])('%s outlasts a pass with a limit, and its fault is tested again', (_name, earlier) => {
  expect(sourcesOf([earlier, limited]).map(({ source }) => source)).toContain('test pay (overlap)');
  expect(nextStep([earlier, limited], staging, { maxPoints: 1 })).toContain('overlap');
});

const options = {
  isolation: true,
  runs: 'fencepost-runs',
  output: '',
  connectTimeout: 1,
  timeout: 1,
};

test.each<[string, Run[], string]>([
  ['keeps the limits', [{ pause: changed }], ' --max-points 1 --max-pairs 0'],
  ['has no limit after a violation', [{ pause: { ...violated, ...changed } }, limited], ''],
  ['has no limit after a whole inconclusive test', [{ pause: unproven }, limited], ''],
])('the next command %s', async (_name, runs, flags) => {
  const limits = { testsOnly: true, maxPoints: 1, maxPairs: 0 } as const;
  const judged = { checklist, evidence: withServices(checklist, saved(runs)) };
  expect(await remedyFor(judge(runs), judged, { ...options, ...limits }, {} as Io)).toBe(
    `fencepost checklist checklist.yaml --collect --tests-only${flags}`,
  );
});

test.each<[Partial<ChecklistOptions>, string]>([
  [{ testsOnly: true, isolation: false }, '--tests-only --no-isolation'],
  [
    { testsOnly: true, conventions: 'c.yaml', jobs: 1 },
    '--tests-only --conventions c.yaml --jobs 1',
  ],
  [{ compose: ['c.yaml'], composeTimeout: 300_000 }, '--compose c.yaml --compose-timeout 5m'],
])('the next command keeps %j', async (given, flags) => {
  const runs = [{ pause: changed }];
  const judged = { checklist, evidence: withServices(checklist, saved(runs)) };
  expect(await remedyFor(judge(runs), judged, { ...options, ...given }, {} as Io)).toBe(
    `fencepost checklist checklist.yaml --collect ${flags}`,
  );
});

test('the command for a program that cannot run in the lab keeps --no-isolation', () => {
  const subject = partial<CollectSubject>({ file: 'app.yaml', isApplication: true });
  const text = unfitForLabText(subject, partial({}), { ...options, isolation: false });
  expect(text).toMatch(/fencepost test app\.yaml .*--no-isolation\n/);
});

test.each<[string, Run[], Partial<SavedEvidence>]>([
  ['its file is gone', [{ pause: changed }], { files: [] }],
  ['its fault is now skipped', [{ 'lose-vote': { ...violated, ...changed } }, explored], {}],
])('a stale result is not left to --collect if %s', (_name, runs, more) => {
  const stale = sourcesOf(runs, more).filter(({ text }) => text.includes('repeat it'));
  expect(stale).not.toEqual([]);
  for (const { need, text } of stale)
    expect([need, text]).toEqual([undefined, expect.stringContaining('folder of run 0')]);
});

test('a late release that did not occur has a waiver, and one that cannot occur needs none', () => {
  const pause = { circumstances: ['pause', 'expiry', 'takeover', 'resumption'] } as const;
  // The newest result has only the other fault.
  const runs = (more = {}) => [{ pause: { ...pause, ...more } }, { 'lose-primary': {} }];
  const waivers = [waiverFor({ id: 'untested-fault', scope: 'pay/late release' })];
  expect(judge(runs()).testsVerdict).toBe('unanswered');
  expect(judge(runs(), { waivers }).testsVerdict).toBe('passed');
  const inapplicable = { 'late release': 'it never releases' };
  expect(judge(runs({ inapplicable })).testsVerdict).toBe('passed');
  expect(judge(runs({ inapplicable, ...unproven })).testsVerdict).toBe('unanswered');
});

const auditWith = (state: 'unknown' | 'fail') => ({
  target: staging.target,
  at: new Date(nowMs).toISOString(),
  failOn: 'med' as const,
  checks: ['X01', 'R10', 'R17'].map((id) => ({ id, state, severity: 'high' as const, text: '' })),
});

test('one entry of tolerate takes one waiver, whatever it covers', () => {
  const accepted = {
    verdict: 'violated',
    expected: 'violated',
    toleratedAs: 'a+b/lost-lock',
  } as const;
  const bug = { verdicts: ['a', 'b'].map((invariant) => ({ ...verdict, ...accepted, invariant })) };
  const runs = [{ pause: bug, 'lose-primary': bug }, { 'lose-primary': { ...sample, ...bug } }];
  const audits = [auditWith('unknown')];
  expect(waiverLines(judge(runs, { audits })).slice(2)).toEqual([
    expect.stringContaining('id: tolerated-violation, scope: "pay/a+b/lost-lock"'),
  ]);
  const withWaivers = (...scopes: string[]) =>
    judge(runs, {
      waivers: scopes.map((scope) => waiverFor({ id: 'tolerated-violation', scope })),
    });
  expect(decisionSpan(withWaivers('pay/a+b/lost-lock')).text).toContain('tolerated and waived');
  expect(withWaivers('pay/a+b/lost-lock').testsVerdict).toBe('passed');
  expect(withWaivers('pay/a/pause', 'pay/b/pause').testsVerdict).toBe('unanswered');
  const ofEachFault = ['a/pause', 'b/pause', 'a/lose-primary', 'b/lose-primary'];
  expect(withWaivers(...ofEachFault.map((one) => `pay/${one}`)).testsVerdict).toBe('passed');
});

test('a check about a lost lock is left to the tests that lost it, unless it has failed', () => {
  const risks = (run: Run, state: 'unknown' | 'fail') =>
    judge([run], { audits: [auditWith(state)] })
      .findings.map(({ id }) => id)
      .filter((id) => /^[XR]\d/.test(id));
  expect(risks(explored, 'unknown')).toEqual([]);
  expect(risks({ ...explored, 'lose-primary': { circumstances: [] } }, 'unknown')).toEqual(['R10']);
  expect(risks(explored, 'fail')).toEqual(['R10', 'R17', 'X01']);
});

test.each([
  ['redis-sentinel', [], /--allow lose-primary/],
  ['etcd', [], /--allow change-leader/],
  ['redlock', [], /untested-deployment, because lose-vote/],
  ['postgres', [], /waiver for untested-fault/],
  ['redis-sentinel', ['lose-primary'], /^signed answers[^\n]*$/],
])('on %s with --allow %j, the gaps are named before any test', async (kind, allow, gap) => {
  const own = { ...checklist, lock: { system: kind, target: staging.target } };
  const options = { isolation: true, runs: '', output: '', connectTimeout: 1, timeout: 1, allow };
  const lines = await forecastLines({
    checklist: own,
    servers: { ...staging, kind },
    options,
    evidence: withServices(own, saved([])),
  });
  expect(lines[0]).toContain('questions 1, 2, 3, 4, 7, 10, 11');
  expect(lines.join('\n')).toMatch(gap);
});

/** The anomaly and the marked steps of saved trials, including those of whole applications. */
import { expect, it } from 'vitest';
import { findingsOf } from '../../../src/app-test/explain/findings.ts';
import { exhibitAdvice, exhibitsOf } from '../../../src/app-test/reports/exhibits.ts';
import { savedRecords } from '../../helpers/known-verdicts.ts';
import { judgeSaved } from './judge-saved.ts';

const exhibits = (name: string) =>
  exhibitsOf(findingsOf(judgeSaved(savedRecords(name)), 'fencepost test'));

it.each([
  [
    'applications/oscar/last-item',
    'check-then-act',
    'A SELECT partner_stockrecord, B UPDATE partner_stockrecord, B COMMIT, A UPDATE partner_stockrecord',
  ],
  [
    'applications/oscar/double-click',
    'check-then-act',
    'A SELECT basket_basket, B UPDATE basket_basket, B COMMIT, A UPDATE basket_basket',
  ],
  [
    'applications/vendure/coupon',
    'write-skew',
    'A SELECT order, B UPDATE order, B COMMIT, A UPDATE order',
  ],
  [
    'applications/star-ratings/total',
    'lost-update',
    'A SELECT star_ratings_rating, A SELECT star_ratings_userrating, B UPDATE star_ratings_rating, A UPDATE star_ratings_rating',
  ],
  [
    'applications/generated/named-like-a-lock',
    'check-then-act',
    'A SELECT job_lock, B SELECT job_lock, B UPDATE job_lock, A UPDATE job_lock',
  ],
  [
    'applications/miniflux/duplicate-icon',
    'check-then-insert',
    'A SELECT icons, B INSERT icons, B COMMIT, A INSERT icons',
  ],
  [
    'applications/generated/reads-of-leases',
    'inconsistent-read',
    'B SELECT leases, A UPDATE leases, A UPDATE leases, A COMMIT, B SELECT leases',
  ],
  [
    'applications/elasticjob/stale-sweep',
    'check-then-act',
    'A SELECT orders, B BEGIN, B COMMIT, A UPDATE stock, A COMMIT',
  ],
  [
    'reports/wrong-conflict/faulty',
    'lost-update',
    'A SELECT account, B UPDATE account, B COMMIT, A UPDATE account',
  ],
  [
    'reports/count-distinct/faulty',
    'check-then-insert',
    'A SELECT use, B INSERT use, B COMMIT, A INSERT use',
  ],
  [
    'verdicts/cart-deadlock/faulty',
    'deadlock-by-upgrade',
    'A INSERT adjustment, B INSERT adjustment, A UPDATE shop_order, B UPDATE shop_order',
  ],
])('%s is %s', (name, code, marked) => {
  const { steps = [] } = exhibits(name).find(({ main }) => main.anomaly?.code === code)?.main ?? {};
  const outlines = steps
    .filter(({ conflict }) => conflict)
    .map(({ instance, text }) => {
      const [, verb, first] = /: (\w+)(?: INTO)?(?: "?(\w+))?/.exec(text) ?? [];
      return [instance, verb, /FROM "?(\w+)/.exec(text)?.[1] ?? first ?? []].flat().join(' ');
    });
  expect(outlines.join(', ')).toBe(marked);
});

it('puts the contested row of a whole application first', () => {
  const [exhibit, other] = exhibits('applications/oscar/last-item');
  expect(exhibit?.main.values?.[0]).toMatchObject({
    table: 'partner_stockrecord',
    column: 'num_allocated',
  });
  expect(other).toBeUndefined();
});

it('keeps two causes apart, and joins the violations of one', () => {
  const groups = exhibits('verdicts/cart-deadlock/faulty').map(({ main }) => main.anomaly?.code);
  expect(groups.sort()).toEqual(['check-then-insert', 'deadlock-by-upgrade']);
  const findings = findingsOf(judgeSaved(savedRecords('reports/wrong-conflict/faulty')), '');
  const again = findings.map((one) => ({ ...one, invariant: 'other', trial: 'overlap:other' }));
  expect(exhibitsOf([...findings, ...again])).toMatchObject([{ others: [{ invariant: 'other' }] }]);
});

it('names no write skew if both operations write the same row', () => {
  const codes = exhibits('applications/star-ratings/locked').map(({ main }) => main.anomaly?.code);
  expect(codes).toEqual(['inconsistent-read']);
});

it.each([
  ['deleted-parent', ['person', 'bill']],
  ['history-table', ['person']],
])('finds the check behind ihatemoney/%s', (name, objects) => {
  const anomalies = exhibits(`applications/ihatemoney/${name}`).map(({ main }) => main.anomaly);
  expect(anomalies).toMatchObject([{ code: 'check-then-act', objects }]);
});

it('marks a read that found a row as the source of a lost update', () => {
  const steps = exhibits('applications/miniflux/whole-row')[0]?.main.steps;
  expect(steps?.find(({ conflict }) => conflict)?.text).toMatch(/^db: SELECT feeds .*\(1 row\)$/);
});

it('takes the last statement before a deadlock for the one that waits', () => {
  const [exhibit] = exhibits('applications/ihatemoney/deadlock');
  expect(exhibit?.main.anomaly?.objects).toEqual(['billowers', 'bill']);
});

it('does not say that an operation stopped early if it only skipped a write', () => {
  const [trial] = judgeSaved(savedRecords('applications/wordpress/same-slug'));
  const [violation] = trial?.violations ?? [];
  expect(violation?.detail).not.toContain('stopped early');
  expect(violation?.differences?.map(({ run }) => run)).toContain('serial');
});

it('shows each kind of damage that two operations do', () => {
  const operations = { A: 'edit', B: 'trash' };
  const trials = judgeSaved(savedRecords('applications/wordpress/republished'));
  const findings = findingsOf(
    trials.map((trial) => ({ ...trial, operations })),
    'fencepost test',
  );
  const shown = exhibitsOf(findings).flatMap((exhibit) => [
    ...(exhibit.main.values ?? []).map(({ table, column = '' }) => `${table}.${column}`),
    ...exhibitAdvice(exhibit),
  ]);
  for (const column of ['.post_status', '.count']) expect(shown.join()).toContain(column);
  expect(findingsOf(trials, 'fencepost test')).toHaveLength(1);
});

it('traces all the damage of a page that is published twice to the one read that the other caller changes', () => {
  const operations = { A: 'edit', B: 'edit' };
  const trials = judgeSaved(savedRecords('applications/wagtail/publish')).map((trial) => ({
    ...trial,
    operations,
  }));
  const findings = findingsOf(trials, 'fencepost test');
  expect(findings.length).toBeGreaterThan(1);
  for (const { steps = [] } of findings)
    expect(steps.find(({ conflict }) => conflict)?.text).toContain(
      'SELECT wagtailcore_page WHERE id',
    );
  expect(exhibitsOf(findings)).toMatchObject([{ main: { anomaly: { code: 'lost-update' } } }]);
});

it('advises a lock, and no snapshot, if a repeated check fails', () => {
  const { anomaly, fix } = exhibits('applications/wagtail/add')[0]?.main ?? {};
  expect(anomaly).toMatchObject({ code: 'check-then-act', form: 'reread' });
  expect(fix).toMatch(/^Before the first read, lock/);
});

it('shows the trial that waited for the lease, and not one that had no time for that', () => {
  const trials = judgeSaved(savedRecords('applications/oscar/last-item'))
    .filter(({ violations }) => violations.length > 0)
    .slice(0, 1)
    .flatMap((trial) => [
      { ...trial, id: 'hurried', unrepeated: 'deadline' as const },
      { ...trial, id: 'awaited' },
    ]);
  expect(new Set(findingsOf(trials, '').map(({ trial }) => trial))).toEqual(new Set(['awaited']));
});

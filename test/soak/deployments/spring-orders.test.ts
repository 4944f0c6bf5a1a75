/** The results that the README of the Spring Boot example shows. */
import { readFileSync, writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { trialId } from '../../../src/chaos/model/trial-names.ts';
import { expectExit } from '../../helpers/app-harness.ts';
import { useSpringOrders } from '../../e2e/app/spring-orders.ts';
import { fewTrials } from '../size.ts';

const variant = useSpringOrders();
const invariant = 'stock-returned-once';
const staleWrite = { invariant, confirmed: true, cause: { code: 'write-after-lease' } };
/** The point before `UPDATE orders`, after the job has read the order. */
const beforeUpdate = 'db:125ed2';

it('@Transactional around the lock is violated with no fault', async () => {
  const { findings } = await expectExit(1, variant('lock-in-transaction'), '--fail-fast');
  expect(findings).toMatchObject([
    { invariant, fault: 'overlap', cause: { code: 'commit-after-release' } },
  ]);
  const places = findings[0]?.steps.flatMap(({ frames }) => frames?.[0] ?? []);
  expect(places).toContainEqual(
    expect.objectContaining({ function: 'LockInTransaction.run', line: 29 }),
  );
  expect(places).toContainEqual(
    expect.objectContaining({ file: 'src/main/java/example/Orders.java', line: 21 }),
  );
});

it('the lock around the transaction passes overlap', async () => {
  await expectExit(0, variant('lock-around-transaction'), '--fault', 'overlap', ...fewTrials);
});

describe.each(['lock-around-transaction', 'token-unused'])('%s', (name) => {
  it('is violated under pause, also if the lease expires naturally', async () => {
    const { findings } = await expectExit(1, variant(name), '--fault', 'pause', '--fail-fast');
    expect(findings).toMatchObject([{ ...staleWrite, fault: 'pause', expiry: 'natural' }]);
  });
});

it('token-checked passes overlap, pause and crash', async () => {
  const { trials } = await expectExit(0, variant('token-checked'), ...fewTrials);
  const passed = trials.filter(({ outcome }) => outcome === 'passed');
  expect(new Set(passed.map(({ fault }) => fault))).toEqual(new Set(['overlap', 'pause', 'crash']));
});

describe('under lose-primary on Sentinel', () => {
  const trial = ['--only', `lose-primary:${beforeUpdate}`];

  it('Redisson gives up a lock that no replica confirmed', async () => {
    const { codes, trials } = await expectExit(3, variant('sentinel'), ...trial);
    expect(codes).toEqual(['no-takeover']);
    expect(trials).toMatchObject([{ outcome: 'not-reached', violations: [] }]);
  });

  it('Redisson finishes its work if the primary dies after it replicated the lock', async () => {
    const { planned } = await expectExit(
      0,
      variant('sentinel'),
      '--fault',
      'lose-primary',
      '--list',
    );
    const ids = planned.filter((one) => one.variant === 'replicated').map(trialId);
    const { trials } = await expectExit(0, variant('sentinel'), '--only', ids.join());
    expect(trials).toMatchObject([{ outcome: 'passed', delivered: true }]);
  });

  it('the stock is returned twice without checkLockSyncedSlaves', async () => {
    const text = readFileSync(variant('sentinel'), 'utf8');
    const file = variant('sentinel-unchecked');
    writeFileSync(file, text.replace('  env:\n', '$&    REDIS_CHECK_SYNCED: false\n'));
    const { findings } = await expectExit(1, file, ...trial);
    expect(findings).toMatchObject([{ invariant, fault: 'lose-primary' }]);
  });
});

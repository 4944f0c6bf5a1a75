/** One trial of the Spring Boot example. test/soak/deployments/spring-orders.test.ts runs all its variants. */
import { expect, it } from 'vitest';
import { expectExit } from '../../e2e/app/harness.ts';
import { useSpringOrders } from '../../e2e/app/spring-orders.ts';

const variant = useSpringOrders();
const beforeCommit = 'overlap:db:79663c';

it('finds that @Transactional commits after Redisson has released the lock', async () => {
  const report = await expectExit(1, variant('lock-in-transaction'), '--only', beforeCommit);
  expect(report.lock).toMatchObject({ names: ['lock:close-orders'], leaseMs: 30_000 });
  expect(
    report.points.map(({ lockEffect, request }) => lockEffect ?? request.split(' ')[0]),
  ).toEqual(['BEGIN', 'SELECT', 'UPDATE', 'UPDATE', 'release']);
  expect(report.trials).toMatchObject([
    { violations: [{ invariant: 'stock-returned-once', cause: { code: 'commit-after-release' } }] },
  ]);
});

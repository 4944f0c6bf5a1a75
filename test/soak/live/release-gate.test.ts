/** The whole release gate on a Sentinel cluster that fencepost did not start. */
import { expect, test } from 'vitest';
import { useStaging } from '../../helpers/live-runs.ts';
import { walletGate } from '../../helpers/release-gate.ts';

const staging = useStaging('sentinel');
const collect = '--collect --context staging --allow lose-primary';

test('the faulty wallet fails, its fix passes, and a repetition injects no fault', async () => {
  const { checklist, fix } = await walletGate(staging(), 'pause, lose-primary');
  expect((await checklist(1, collect)).coverage).toMatchObject([
    { results: { pause: 'held', failover: 'violated' } },
  ]);
  fix();
  expect((await checklist(0, collect)).coverage).toMatchObject([
    { results: { pause: 'held', failover: 'held' } },
  ]);
  const before = staging().actions();
  await checklist(0, collect);
  expect([staging().actions(), await staging().isWhole()]).toEqual([before, true]);
});

import { expect, it } from 'vitest';
import type { LockObserver } from '../../../../src/chaos/protocol/protocol.ts';
import { HistoryRecorder } from '../../../../src/locks/history/recorder.ts';
import { BypassCheck } from '../../../../src/scenario-run/engine/bypass-check.ts';
import { LockWatch } from '../../../../src/scenario-run/engine/lock-watch.ts';
import type { Actor } from '../../../../src/scenario-run/workers/actor.ts';
import { WorkerTraffic } from '../../../../src/scenario-run/workers/worker-traffic.ts';
import { catalog } from '../../../helpers/chaos.ts';
import { partial } from '../../../helpers/partial.ts';

it.each([
  ['SET lock A.1', true],
  ['SET other decoy', false],
])('checks a holder whose grant is not logged yet, after %s', async (request, usesProxies) => {
  const observer = partial<LockObserver>({
    state: () => Promise.resolve({ kind: 'held', owner: 'A.1', record: 'lock' }),
    grants: () => Promise.resolve([]),
  });
  const recorder = new HistoryRecorder(
    {
      runId: 'r',
      scenario: 's',
      tool: 't',
      seed: 's',
      clock: 'host-monotonic',
      accept: 'greater-or-equal',
      invariants: [],
    },
    0n,
  );
  const watch = new LockWatch({ observer, lock: 'lock', witness: 'history', recorder, everyMs: 1 });
  const traffic = new WorkerTraffic();
  const service = [{ workerBytes: () => request.length }];
  const actor = partial<Actor>({ id: 'A', proxies: { traffic, service } });
  traffic.expectToken('A.1');
  traffic.recordRequest(Buffer.from(request));
  await watch.look();

  const check = new BypassCheck([], [watch], catalog.supportOf('redlock'));
  expect(check.evidence(actor, 0n).holds).toBe(usesProxies);
});

import { expect, test } from 'vitest';
import { WorkerSession } from '../../../../src/scenario-run/workers/worker-session.ts';
import type {
  InitMessage,
  OpMessage,
  WorkerMessage,
} from '../../../../src/scenario-run/workers/worker-protocol.ts';
import type { AcquireRequest, LockClient } from '../../../../src/chaos/protocol/protocol.ts';
import { ResourceClient } from '../../../../src/chaos/services/resource/resource-client.ts';
import { until } from '../../../helpers/until.ts';
import { partial } from '../../../helpers/partial.ts';

const init = { workerId: 'A', lock: 'own', leaseMs: 9000, renewEveryMs: null } as InitMessage;

test('a worker reports the loss of its main lock only', async () => {
  const messages: WorkerMessage[] = [];
  let lose: (lock: string, reason: string) => void = () => undefined;
  const client = partial<LockClient>({
    acquire: ({ lock, owner }: AcquireRequest) => {
      const validUntilNs = process.hrtime.bigint() + 9_000_000_000n;
      const grant = { owner, fence: 1n, grantedTtlMs: 9000, validUntilNs, record: lock };
      return Promise.resolve({ outcome: 'ok', grant });
    },
    onLost: (listener: typeof lose) => {
      lose = listener;
    },
  });
  const resource = new ResourceClient({ host: '127.0.0.1', port: 1 }, 1000);
  const session = new WorkerSession(init, client, resource, (message) => messages.push(message));
  const acquire: OpMessage = { type: 'op', id: 'a', action: 'acquire', owner: 'A.1', waitMs: 0 };
  await session.run(acquire);
  await session.run({ ...acquire, id: 'b', owner: 'A.2', lock: 'other' });
  lose('other', 'it was deleted');
  expect(messages.filter(({ type }) => type === 'lost')).toEqual([]);
  lose('own', 'it was deleted');
  expect(messages.filter(({ type }) => type === 'lost')).toMatchObject([{ lock: 'own' }]);
});

test('a requested renewal waits for an automatic renewal in progress', async () => {
  const messages: WorkerMessage[] = [];
  const answers: (() => void)[] = [];
  const client = partial<LockClient>({
    acquire: ({ lock, owner }: AcquireRequest) => {
      const validUntilNs = process.hrtime.bigint() + 9_000_000_000n;
      const grant = { owner, fence: 1n, grantedTtlMs: 9000, validUntilNs, record: lock };
      return Promise.resolve({ outcome: 'ok', grant });
    },
    renew: () =>
      new Promise((resolve) => {
        answers.push(() => {
          resolve({ outcome: 'ok', grantedTtlMs: 9000 });
        });
      }),
    onLost: () => undefined,
  });
  const resource = new ResourceClient({ host: '127.0.0.1', port: 1 }, 1000);
  const renewing = { ...init, renewEveryMs: 5, renewals: 1 };
  const session = new WorkerSession(renewing, client, resource, (one) => messages.push(one));
  await session.run({ type: 'op', id: 'a', action: 'acquire', owner: 'A.1', waitMs: 0 });
  await until('the timer renews', () => answers[0]);
  const asked = session.run({ type: 'op', id: 'b', action: 'renew' });
  answers[0]?.();
  await until('the other one is sent', () => answers[1]);
  answers[1]?.();
  await asked;
  const renewals = messages.flatMap((one) =>
    (one.type === 'invoked' || one.type === 'result') && one.action === 'renew'
      ? [`${one.type} ${one.id}`]
      : [],
  );
  expect(renewals).toEqual(['invoked A/renew-1', 'result A/renew-1', 'invoked b', 'result b']);
});

/** Inspects and force-releases Apache Curator locks while another client waits. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { useLab } from '../../helpers/servers.ts';
import { until } from '../../helpers/until.ts';
import {
  clientDeadlineMs,
  useClients,
  type Client,
  type ClientCommand,
} from '../../contract/locks/real-clients/client-program.ts';
import { handOver } from '../../contract/locks/real-clients/hand-over.ts';
import { compileCuratorClient } from '../../contract/locks/real-clients/java.ts';
import { useOperator } from '../../contract/locks/real-clients/operator.ts';

const lab = useLab({ system: 'zookeeper' });
const operator = useOperator(lab);
const start = useClients();
let folder = '';
let curator: (...args: readonly string[]) => ClientCommand;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'fencepost-curator-'));
  curator = compileCuratorClient('CuratorLock', folder);
});
afterAll(async () => {
  await rm(folder, { recursive: true, force: true });
});

function take(kind: string, name: string): Client {
  return start(curator(String(lab.lab.servers[0]?.port), kind, name));
}

const session = { kind: 'session', timeoutMs: { kind: 'known', value: 10_000 } };

test.each([
  { kinds: ['mutex', 'mutex'], convention: 'curator-mutex', mode: 'exclusive' },
  { kinds: ['read', 'write'], convention: 'curator-read-write', mode: 'shared' },
])(
  'a $convention lock is read with its queue, released, and acquired by the waiter',
  async ({ kinds: [first = '', second = ''], convention, mode }) => {
    const name = `/jobs/${first}`;
    const record = await take(first, name).says('holds ');
    const waiter = take(second, name);
    const lock = await until(
      'the second client watches the first',
      async () => {
        const seen = await operator.look(name);
        const [waits] = seen.waiters.kind === 'exact' ? seen.waiters.list : [];
        return waits?.watches?.kind === 'known' && waits.watches.value === record
          ? seen
          : undefined;
      },
      clientDeadlineMs,
    );
    const [holder] = lock.holders.kind === 'known' ? lock.holders.value : [];
    expect(lock).toMatchObject({
      state: 'held',
      mode,
      recognition: { convention, confidence: 'high', candidates: [] },
      // By default, each client stores its host address.
      holders: { value: [{ owner: expect.stringMatching(/^[\d.:a-f]+$/) as string, record }] },
      waiters: { kind: 'exact', list: [{ position: 1, owner: holder?.owner, lease: session }] },
      fence: { kind: 'token', source: 'czxid' },
    });
    expect(holder).toMatchObject({ holds: 1, lease: session });

    const { done, next } = await handOver(operator, lock, { waiter, record: `${name}/${record}` });
    expect(lock.waiters).toMatchObject({ list: [{ record: next }] });
    // Both clients stored the same address, so only the fencing token distinguishes the grants.
    expect(done).toMatchObject({
      outcome: 'taken-over-by',
      verification: { outcome: 'taken-over', owner: holder?.owner, higherFence: 'yes' },
    });
  },
);

test('a Curator semaphore is read with its waiter, which acquires the released permit', async () => {
  const name = '/jobs/permits';
  const record = await take('semaphore', name).says('holds ');
  const waiter = take('semaphore', name);
  // The waiter creates its permit node before it waits.
  const lock = await until(
    'the second client waits for a permit',
    async () => {
      const seen = await operator.look(name);
      const [waits] = seen.waiters.kind === 'exact' ? seen.waiters.list : [];
      return waits?.note?.includes('-lease-') === true ? seen : undefined;
    },
    clientDeadlineMs,
  );
  expect(lock).toMatchObject({
    state: 'held',
    mode: 'semaphore',
    recognition: { convention: 'curator-semaphore', confidence: 'high' },
    holders: { kind: 'known', value: [{ record, holds: 1, lease: session }] },
    // The waiter uses a child watch, which servers do not report.
    waiters: { kind: 'exact', list: [{ position: 1, watches: { kind: 'unknown' } }] },
    helpers: [`${name}/locks`],
  });
  expect(lock.holders).toMatchObject({ value: { length: 1 } });

  const { done, next } = await handOver(operator, lock, {
    waiter,
    record: `${name}/leases/${record}`,
  });
  expect(lock.waiters).toMatchObject({
    list: [
      {
        note: `this client is still waiting, although it has already created the permit znode ${next}`,
      },
    ],
  });
  expect(done).toMatchObject({ outcome: 'taken-over-by', result: { outcome: 'released' } });
});

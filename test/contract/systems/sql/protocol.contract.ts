/** The lock protocols that live in the business database, on whatever database that is. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { displayTarget } from '../../../../src/base/domain/target.ts';
import { stringToText } from '../../../../src/base/domain/text.ts';
import { noLockAtAll } from '../../../../src/systems/sql/protocols/lease.ts';
import { startResourceServer } from '../../../../src/scenario-run/resource/resource-server.ts';
import type { ResourceServer } from '../../../../src/chaos/services/resource/resource.ts';
import { describeProtocol } from '../../chaos/protocol/protocol.contract.ts';
import { take } from '../../chaos/protocol/protocol-stage.ts';
import { runDatabaseAt } from '../../../../src/chaos/services/resource/run-database.ts';

/** @param url asked once the tests begin; undefined: the embedded database */
export function describeSqlProtocols(name: string, url: () => string | undefined): void {
  describe(`on ${name}`, () => {
    let folder = '';
    let server: ResourceServer | undefined;
    beforeAll(async () => {
      folder = mkdtempSync(join(tmpdir(), 'fencepost-leases-'));
      const run = `t${process.pid}_leases`;
      server = await startResourceServer({ accept: 'any', url: url(), folder, run });
    });
    afterAll(async () => {
      await server?.stop();
      rmSync(folder, { recursive: true });
    });
    const target = () => {
      if (server === undefined) throw new Error('the database runs only inside tests and hooks');
      return runDatabaseAt(server.endpoint);
    };

    describeProtocol({
      id: 'sql-lease',
      lab: {
        get target() {
          return displayTarget(target());
        },
      },
      leaseMs: 1000,
      repeatedAcquire: 'busy',
      releaseIsSeenAs: 'released',
      silenceIsSeenAs: 'expired',
      endsWithinMs: 1050,
    });

    test('without a lock everybody is let in at once, each with a larger number', async () => {
      const context = { target: target(), requestTimeoutMs: 2000, clientName: 'fencepost-test' };
      const client = await noLockAtAll.connect({ ...context, mutation: undefined });
      const observer = await noLockAtAll.observe(context);
      const lock = 'fp-test-none/expire-order';
      const a = await take({ client }, lock, stringToText('a'));
      const b = await take({ client }, lock, stringToText('b'));
      expect(b.fence).toBeGreaterThan(a.fence ?? 0n);
      expect(await observer.grants(lock)).toMatchObject([{ fence: a.fence }, { fence: b.fence }]);
      expect(await observer.end(lock, a.owner)).toMatchObject({ cause: 'removed-early' });
      await client.close();
      await observer.close();
    });
  });
}

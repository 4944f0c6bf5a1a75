/**
 * The resource of `kind: sql`. A `write` request runs the user's statements up to the stop in its
 * `value`, so every worker that can `write` can use it. It serves from the runner's process.
 */
import { createServer } from 'node:net';
import { errorMessage } from '../../base/domain/errors.ts';
import { allWork, type Takeover } from '../../chaos/model/sql-work.ts';
import { listenOnLoopback } from '../../chaos/proxy/listen.ts';
import type { ResourceDatabase } from '../../chaos/services/resource/database.ts';
import { queryLease } from '../resource/lease-table.ts';
import type {
  LedgerRow,
  Resource,
  ResourceRequest,
  WriteReply,
  WriteRequest,
} from '../../chaos/services/resource/resource.ts';
import { serveRequests } from '../resource/serve.ts';
import { createTables } from '../resource/shop-schema.ts';
import { drawFence } from '../resource/shop.ts';
import { Interleaver, type WorkResult } from './interleaver.ts';
import type { OpenWork } from './reset.ts';

/** Workers know that `wrong-state` and `sql-error` wrote nothing. `blocked` is an unknown outcome. */
export const workCodes = {
  committed: 'accepted',
  ran: 'ok',
  rejected: 'wrong-state',
  failed: 'sql-error',
  blocked: 'blocked',
} as const;

/** @param lockFile the embedded database for tokens and leases, if the lock protocol needs one */
export async function startWorkResource(
  { work, database }: OpenWork,
  lockFile: string | undefined,
  takeover: Takeover | undefined,
): Promise<Resource> {
  const locks = lockFile === undefined ? undefined : await openLockTables(lockFile);
  const interleaver = new Interleaver(work, database, takeover);
  const ledger: LedgerRow[] = [];
  const answer = async (request: ResourceRequest, owners: Set<string>): Promise<unknown> => {
    if (request.kind === 'write') {
      owners.add(request.owner);
      return write(request, interleaver, ledger);
    }
    if (locks !== undefined && request.kind === 'draw') return drawFence(locks, request);
    if (locks !== undefined && request.kind === 'lease') return queryLease(locks, request);
    return { requestId: request.requestId, error: `kind: sql has no "${request.kind}" request` };
  };
  const failures: unknown[] = [];
  const listener = await listenOnLoopback(
    createServer((socket) => {
      const owners = new Set<string>();
      serveRequests(socket, (request) => answer(request, owners));
      socket.on('close', () => {
        for (const owner of owners)
          interleaver.disconnect(owner).catch((error: unknown) => failures.push(error));
      });
    }),
  );
  return {
    endpoint: listener.endpoint,
    statements: interleaver.statements,
    query: (sql) => database.query(sql, interleaver.clockAheadMs),
    isLocked: () => interleaver.locksTable(),
    async ledger() {
      await interleaver.close();
      if (failures.length > 0) throw failures[0];
      return ledger;
    },
    async stop() {
      await listener.close();
      await interleaver.close();
      await locks?.close();
    },
  };
}

async function openLockTables(file: string): Promise<ResourceDatabase> {
  const database = (await import('../resource/libsql-database.ts')).openLibsql(file);
  await createTables(database);
  return database;
}

async function write(
  request: WriteRequest,
  interleaver: Interleaver,
  ledger: LedgerRow[],
): Promise<WriteReply> {
  const { requestId, value = allWork } = request;
  const refused = { requestId, accepted: false, version: null, replayed: false };
  let reply: WriteReply = { ...refused, code: workCodes.blocked };
  const onDone = ({ outcome, detail }: WorkResult): void => {
    // In the history, only a request that has committed a write counts as an effect.
    const replayed = outcome === 'ran';
    const decision = {
      accepted: replayed || outcome === 'committed',
      replayed,
      code: workCodes[outcome],
    };
    const seq = BigInt(ledger.length + 1);
    const fence = request.fence === null ? undefined : BigInt(request.fence);
    ledger.push({ ...request, ...decision, seq, fence, atNs: process.hrtime.bigint() });
    reply = { requestId, ...decision, version: String(seq), detail };
  };
  try {
    await interleaver.runTo(request, value, onDone);
    return reply;
  } catch (error) {
    return { ...refused, code: 'commit-unknown', detail: errorMessage(error) };
  }
}

/**
 * Handles each shop request in one transaction: locks the subject's row, checks the token
 * (admission.ts), applies the business step and records the attempt in the ledger.
 */
import { errorMessage } from '../../base/domain/errors.ts';
import type { AcceptRule } from '../../chaos/model/scenario.ts';
import { admit } from './admission.ts';
import {
  CommitUnknown,
  rowAsText,
  type ResourceDatabase,
  type DatabaseRow,
  type SqlSession,
  type SqlValue,
} from '../../chaos/services/resource/database.ts';
import type {
  DrawReply,
  DrawRequest,
  ReadReply,
  ReadRequest,
  WriteRefusal,
  WriteReply,
  WriteRequest,
} from '../../chaos/services/resource/resource.ts';
import { guards } from './shop-schema.ts';
import { applyStep } from './shop-steps.ts';

interface Decision {
  readonly accepted: boolean;
  readonly code: 'accepted' | 'duplicate' | WriteRefusal;
  /** The version to return instead of the new ledger row's. */
  readonly version?: bigint;
  /** The request is admitted and new. Its step is applied after the ledger row is inserted. */
  readonly apply?: boolean;
}

/** Never rejects: database errors are returned as replies. */
export async function write(
  database: ResourceDatabase,
  rule: AcceptRule,
  request: WriteRequest,
): Promise<WriteReply> {
  const { requestId } = request;
  try {
    return await database.transaction((session) => attempt(session, database, rule, request));
  } catch (error) {
    const code = error instanceof CommitUnknown ? 'commit-unknown' : 'sql-error';
    const detail = errorMessage(error);
    return { requestId, accepted: false, code, detail, version: null, replayed: false };
  }
}

async function attempt(
  session: SqlSession,
  database: ResourceDatabase,
  rule: AcceptRule,
  request: WriteRequest,
): Promise<WriteReply> {
  const row = await lockSubject(session, database, request);
  const decision = await decide(session, rule, request, row);
  const replayed = decision.code === 'duplicate';
  const seq = await appendToLedger(session, request, decision);
  if (decision.accepted && decision.version === undefined) await raiseGuard(session, request);
  if (decision.apply === true) {
    await applyStep(session, request, seq);
    await session.all(
      `INSERT INTO operations (operation_id, action, owner, fence, seq) VALUES (?, ?, ?, ?, ?)
        ON CONFLICT DO NOTHING`,
      [request.operationId, request.action, request.owner, fenceOf(request) ?? null, seq],
    );
  }
  return {
    requestId: request.requestId,
    accepted: decision.accepted,
    code: decision.code,
    version: String(decision.version ?? seq),
    replayed,
  };
}

async function lockSubject(
  session: SqlSession,
  database: ResourceDatabase,
  { action, subject }: WriteRequest,
): Promise<DatabaseRow> {
  const { table } = guards[action];
  await session.all(`INSERT INTO ${table} (id) VALUES (?) ON CONFLICT DO NOTHING`, [subject]);
  const [row] = await session.all(`SELECT * FROM ${table} WHERE id = ?${database.forUpdate}`, [
    subject,
  ]);
  if (row === undefined) throw new Error(`subject ${subject} vanished from ${table}`);
  return row;
}

async function decide(
  session: SqlSession,
  rule: AcceptRule,
  request: WriteRequest,
  row: DatabaseRow,
): Promise<Decision> {
  const [first] = await session.all(
    'SELECT owner, fence, seq FROM operations WHERE operation_id = ? AND action = ?',
    [request.operationId, request.action],
  );
  const fence = fenceOf(request);
  const firstSeq = bigintOf(first?.['seq']);
  const sameGrant = first?.['owner'] === request.owner && bigintOf(first['fence']) === fence;
  if (sameGrant && firstSeq !== undefined) {
    return { accepted: true, code: 'duplicate', version: firstSeq };
  }
  const guard = guards[request.action];
  const lastOwner = row[guard.owner];
  const last = {
    owner: typeof lastOwner === 'string' ? lastOwner : undefined,
    fence: bigintOf(row[guard.fence]),
  };
  const admission = admit(rule, last, { owner: request.owner, fence });
  if (admission !== 'admitted') return { accepted: false, code: admission };
  // The unprotected control ignores the existing state.
  if (rule === 'any') return { accepted: true, code: 'accepted', apply: true };
  if (first !== undefined) return repeatedByAnother(session, request);
  return rightState(request, row)
    ? { accepted: true, code: 'accepted', apply: true }
    : { accepted: false, code: 'wrong-state' };
}

/** Handles an operation ID that was applied under an older token. It is not applied again. */
async function repeatedByAnother(session: SqlSession, request: WriteRequest): Promise<Decision> {
  if (request.action !== 'begin-effect') return { accepted: true, code: 'duplicate' };
  const open = await session.all(
    'SELECT 1 AS one FROM effects WHERE operation_id = ? AND completed_seq IS NULL',
    [request.operationId],
  );
  return open.length === 0
    ? { accepted: true, code: 'duplicate' }
    : { accepted: false, code: 'effect-in-doubt' };
}

/** An order is closed or paid once, and only while open; everything else is allowed in any state. */
function rightState({ action }: WriteRequest, row: DatabaseRow): boolean {
  return (action !== 'close-order' && action !== 'pay-order') || row['status'] === 'open';
}

async function raiseGuard(session: SqlSession, request: WriteRequest): Promise<void> {
  const { table, fence, owner } = guards[request.action];
  await session.all(`UPDATE ${table} SET ${fence} = ?, ${owner} = ? WHERE id = ?`, [
    fenceOf(request) ?? null,
    request.owner,
    request.subject,
  ]);
}

async function appendToLedger(
  session: SqlSession,
  request: WriteRequest,
  decision: Decision,
): Promise<bigint> {
  const [row] = await session.all(
    `INSERT INTO ledger (request_id, action, subject, operation_id, worker, attempt, owner, fence,
      accepted, replayed, code, at_ns) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?) RETURNING seq`,
    [
      request.requestId,
      request.action,
      request.subject,
      request.operationId,
      request.worker,
      BigInt(request.attempt),
      request.owner,
      decision.code === 'token-out-of-range' ? null : (fenceOf(request) ?? null),
      decision.accepted ? 1n : 0n,
      decision.code === 'duplicate' ? 1n : 0n,
      decision.code,
      String(process.hrtime.bigint()),
    ],
  );
  const seq = bigintOf(row?.['seq']);
  if (seq === undefined) throw new Error('the ledger gave no sequence number');
  return seq;
}

/** Returns the subject's current row. */
export async function readSubject(
  database: ResourceDatabase,
  request: ReadRequest,
): Promise<ReadReply> {
  const { table } = guards[request.action];
  const [row = {}] = await database.transaction((session) =>
    session.all(`SELECT * FROM ${table} WHERE id = ?`, [request.subject]),
  );
  return { requestId: request.requestId, row: rowAsText(row) };
}

/** Increments the token in one statement, so a rolled-back transaction consumes no token. */
export async function drawFence(
  database: ResourceDatabase,
  { requestId, subject }: DrawRequest,
): Promise<DrawReply> {
  try {
    const [row] = await database.transaction((session) =>
      session.all(
        `INSERT INTO fences (id, last) VALUES (?, 1)
          ON CONFLICT (id) DO UPDATE SET last = fences.last + 1 RETURNING last`,
        [subject],
      ),
    );
    return { requestId, fence: String(bigintOf(row?.['last'])) };
  } catch (error) {
    return { requestId, error: errorMessage(error) };
  }
}

function fenceOf(request: WriteRequest): bigint | undefined {
  return request.fence === null ? undefined : BigInt(request.fence);
}

function bigintOf(value: SqlValue | undefined): bigint | undefined {
  return typeof value === 'bigint' ? value : undefined;
}

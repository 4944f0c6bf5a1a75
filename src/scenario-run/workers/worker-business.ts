/** The default worker's business operations: their requests and park points. */
import type { Grant } from '../../chaos/protocol/protocol.ts';
import type { ResourceClient } from '../../chaos/services/resource/resource-client.ts';
import {
  refusals,
  type ResourceAction,
  type WriteRequest,
} from '../../chaos/services/resource/resource.ts';
import type { BusinessOp, ParkPoint, ResultMessage } from './worker-protocol.ts';

export type BusinessResult = Pick<
  ResultMessage,
  'outcome' | 'code' | 'detail' | 'accepted' | 'version' | 'replayed'
>;

/**
 * Runs `op` with the token of `grant`. An `effect` sends two requests, which record the start and
 * the completion of a simulated irreversible action.
 */
export async function runBusiness(
  op: BusinessOp,
  grant: Grant,
  workerId: string,
  resource: ResourceClient,
  park: (point: ParkPoint) => Promise<void>,
): Promise<BusinessResult> {
  if (op.business === 'relay') return relayCommand(op, grant, workerId, resource, park);
  if (op.business !== 'effect') {
    const request = requestOf(op, op.business, grant, workerId);
    if (op.park === 'before-commit') {
      const seen = await resource.read({
        kind: 'read',
        requestId: `${op.id}/read`,
        action: op.business,
        subject: op.subject,
      });
      if (seen.outcome !== 'ok') return { ...seen, outcome: 'fail', code: 'read-failed' };
      await park('before-commit');
    }
    return write(request, resource);
  }
  const begun = await write(requestOf(op, 'begin-effect', grant, workerId), resource);
  if (begun.outcome !== 'ok' || begun.replayed === true) return begun;
  await park('inside-effect');
  const completed = await write(requestOf(op, 'complete-effect', grant, workerId), resource);
  if (completed.outcome === 'ok') return begun;
  // The effect occurred even if its completion was not recorded.
  const code = `completion-${completed.code ?? 'lost'}`;
  return {
    ...begun,
    code,
    ...(completed.detail === undefined ? {} : { detail: completed.detail }),
  };
}

/**
 * Sends the pending outbox command with its stored operation ID and token, so that the receiver can
 * deduplicate it. Then marks it as sent.
 */
async function relayCommand(
  op: BusinessOp,
  grant: Grant,
  workerId: string,
  resource: ResourceClient,
  park: (point: ParkPoint) => Promise<void>,
): Promise<BusinessResult> {
  const requestId = `${op.id}/read`;
  const { subject } = op;
  const seen = await resource.read({ kind: 'read', requestId, action: 'enqueue', subject });
  if (seen.outcome !== 'ok') return { ...seen, outcome: 'fail', code: 'read-failed' };
  const {
    operation_id: operationId,
    last_owner: owner,
    last_fence: fence,
    sent_seq: sentSeq,
  } = seen.reply.row;
  if (typeof operationId !== 'string' || typeof owner !== 'string' || typeof sentSeq === 'string') {
    return { outcome: 'fail', code: 'nothing-to-send' };
  }
  const intent = { ...op, operationId };
  const writer = { owner, fence: fence ?? null };
  const ask = (action: ResourceAction): Promise<BusinessResult> =>
    write({ ...requestOf(intent, action, grant, workerId), ...writer }, resource);
  const sent = await ask('begin-effect');
  if (sent.outcome !== 'ok') return sent;
  await park('inside-effect');
  for (const action of ['complete-effect', 'mark-sent'] as const) {
    const noted = await ask(action);
    if (noted.outcome !== 'ok') return noted;
  }
  return sent;
}

function requestOf(
  op: BusinessOp,
  action: ResourceAction,
  grant: Grant,
  workerId: string,
): WriteRequest {
  return {
    kind: 'write',
    requestId: `${op.id}/${action}`,
    action,
    subject: op.subject,
    operationId: op.operationId,
    worker: workerId,
    attempt: op.attempt,
    owner: grant.owner,
    fence: grant.fence === undefined ? null : String(grant.fence),
    ...(op.value === undefined ? {} : { value: op.value }),
  };
}

/** Codes that guarantee that the write was not applied. */
const definite: readonly string[] = [...refusals, 'sql-error', 'bad-request'];

async function write(request: WriteRequest, resource: ResourceClient): Promise<BusinessResult> {
  const answer = await resource.write(request);
  if (answer.outcome !== 'ok') return answer;
  const { accepted, code, version, replayed, detail } = answer.reply;
  const outcome = accepted ? 'ok' : definite.includes(code) ? 'fail' : 'unknown';
  return {
    outcome,
    code,
    accepted,
    replayed,
    ...(version === null ? {} : { version }),
    ...(detail === undefined ? {} : { detail }),
  };
}

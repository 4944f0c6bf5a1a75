/** Records what an operation wrote, and what its caller saw. */
import { actionText } from '../file/actions.ts';
import { codeText } from '../verdict/outcomes.ts';
import { responseRows } from '../verdict/tables.ts';
import type { InstanceName } from '../../chaos/model/app-report.ts';
import type { WrittenObject } from '../../chaos/proxy/facts.ts';
import { maxBodyChars, type ActionResult, type HttpResponse } from '../instance/actions.ts';
import type { Instance } from '../instance/instance.ts';
import { profileFor } from '../instance/profile.ts';
import { rowDigests } from '../traffic/read-results.ts';
import type { Exchange } from '../traffic/trace.ts';
import { durableWrites, effectOf, isTransactionControl, workOf } from '../traffic/transactions.ts';
import type { CellEncoder } from '../record/cells.ts';
import type { CallerOutcome, OperationRecord, RecordedWrite } from '../record/result.ts';
import { encodeBody } from '../record/rows.ts';
import { isData, type LockModel } from './lock-model.ts';
import { promptReplyMs } from '../testbed/timing.ts';
import { runtimeErrorIn } from '../instance/runtime-errors.ts';
import { unitTraitsOf } from '../unit/kinds.ts';

/** Call it before the instance is stopped. */
export function recordOperation(
  name: InstanceName,
  instance: Instance,
  model: LockModel,
  encoder: CellEncoder,
): OperationRecord {
  const { program, valve, process } = instance;
  const own = valve.trace.exchanges.filter(({ actor }) => actor === name);
  const steps = workOf(own).flatMap((one) => (isData(one, model) ? one.signature : []));
  const { endsWithExit } = unitTraitsOf(process.testbed.file);
  return {
    outcome: outcomeOf(name, instance, encoder),
    after: afterRows(name, instance, encoder),
    writes: writesOf(name, instance, model),
    reads: rowDigests(own, (rows) => encoder.digest(rows)),
    refusedLock: wasRefusedLock(own) || wasKeptFromWork(own, model),
    path: encoder.digest(steps.sort().join()),
    crashed: program.hasCrashed && !(endsWithExit && program.exitCode !== undefined),
    runtimeError: program.hasCrashed ? runtimeErrorIn(program.output) : undefined,
  };
}

function outcomeOf(
  name: InstanceName,
  { program, triggers, process }: Instance,
  encoder: CellEncoder,
): CallerOutcome {
  const { hasCaller, endsWithExit } = unitTraitsOf(process.testbed.file);
  if (!hasCaller) {
    if (program.ended === undefined) return { kind: 'none' };
    if (program.exitCode === undefined) return { kind: 'broken' };
    return endsWithExit || program.exitCode !== 0
      ? { kind: 'exit', code: program.exitCode }
      : { kind: 'none' };
  }
  return actionOutcome(triggers.get(name) ?? {}, encoder);
}

function afterRows(
  name: InstanceName,
  { afters, process }: Instance,
  encoder: CellEncoder,
): OperationRecord['after'] {
  return afters.get(name)?.flatMap(({ result }, index) => {
    const step = process.testbed.file.app.after?.[index];
    const outcome = actionOutcome(result, encoder);
    const request = { '(request)': encoder.encode(step ? actionText(step) : '') };
    const [first, ...others] = responseRows(outcome);
    return [{ '(result)': encoder.encode(codeText(outcome)), ...first }, ...others].map((row) => ({
      ...request,
      ...row,
    }));
  });
}

function actionOutcome(
  { response, exitCode }: Partial<ActionResult>,
  encoder: CellEncoder,
): CallerOutcome {
  if (response !== undefined) return responseOutcome(response, encoder);
  return exitCode === undefined ? { kind: 'broken' } : { kind: 'exit', code: exitCode };
}

function responseOutcome(
  { status, headers, body }: HttpResponse,
  encoder: CellEncoder,
): CallerOutcome {
  const { location, 'content-type': type = 'text/plain', 'content-encoding': encoding } = headers;
  const head = {
    kind: 'status',
    code: status,
    location: location && encoder.encode(location),
  } as const;
  if (body.trim() === '' || body.length >= maxBodyChars || encoding !== undefined) return head;
  // Some frameworks call every body HTML.
  if (!/^\s*</.test(body) && /json|text\//.test(type))
    return { ...head, body: encodeBody(body, encoder) };
  const words = body.replace(/<script[^]*?<\/script>|<[^>]*>|\S*\d\S*/g, ' ').split(/\s+/);
  return { ...head, page: encoder.digest(words.join(' ')) };
}

function writesOf(
  name: InstanceName,
  { valve, triggers }: Instance,
  model: LockModel,
): readonly RecordedWrite[] {
  const { exchanges } = valve.trace;
  const answeredMs = triggers.get(name)?.atMs ?? Infinity;
  const askedMs =
    exchanges.find((one) => one.actor === name && asksForLock(one, model))?.arrivedMs ?? 0;
  const { routine } = profileFor(model.profile, name);
  const followsRead = readTest(exchanges.filter(({ actor }) => actor === name));
  const writes = new Map<string, RecordedWrite>();
  const own = [...durableWrites(exchanges)].filter(
    ([{ actor, actorUncertain, original }]) =>
      (actor === name || actorUncertain === true) && original === undefined,
  );
  for (const [exchange, durable] of own) {
    const { actor, actorUncertain = false, channel, signature, arrivedMs } = exchange;
    const write = {
      channel,
      signature,
      effect: actorUncertain ? 'unknown' : durable.effect,
      objects: objectsOf(exchange),
      role: roleOf(exchange, model, arrivedMs < askedMs),
      afterAnswer: arrivedMs > answeredMs,
      recurs: exchange.isBackground ?? routine?.recurring.includes(signature),
    } as const;
    const id = JSON.stringify(write);
    const earlier = { count: 0, ...writes.get(id) };
    writes.set(id, {
      ...earlier,
      ...write,
      ...(followsRead(exchange) && { followsRead: true }),
      count: earlier.count + Number(actor === name),
    });
  }
  return [...writes.values()];
}

function readTest(exchanges: readonly Exchange[]): (write: Exchange) => boolean {
  const firstReadMs = new Map(
    exchanges
      .filter(({ request, reply }) => request.effect === 'read' && reply?.isEmpty !== true)
      .reverse()
      .flatMap(({ channel, request, arrivedMs }) =>
        (request.access?.reads ?? []).map((name) => [`${channel} ${name}`, arrivedMs] as const),
      ),
  );
  return ({ channel, request, arrivedMs }) =>
    (request.access?.writes ?? []).some(
      ({ name, onlyAdds }) =>
        onlyAdds !== true && (firstReadMs.get(`${channel} ${name}`) ?? Infinity) < arrivedMs,
    );
}

function objectsOf({
  request: { access, http, text },
}: Exchange): readonly WrittenObject[] | undefined {
  if (http !== undefined) return [{ name: text }];
  return access?.opaque === false ? access.writes : undefined;
}

function asksForLock(
  { actor, signature, lockEffect, busyRecord }: Exchange,
  { profile }: LockModel,
): boolean {
  return (
    lockEffect === 'acquire' ||
    busyRecord !== undefined ||
    profileFor(profile, actor).acquires.includes(signature)
  );
}

function roleOf(
  exchange: Exchange,
  model: LockModel,
  isBeforeLock: boolean,
): RecordedWrite['role'] {
  const { ordinal, actor, signature } = exchange;
  if (ordinal === 0) return 'start-up';
  if (isData(exchange, model)) return isBeforeLock ? 'before-lock' : 'data';
  return profileFor(model.profile, actor).acquires.includes(signature) ? 'acquire' : 'lock';
}

/** Besides the recognized lock, it may be a database's own lock, or a key that is only created if absent. */
function wasRefusedLock(exchanges: readonly Exchange[]): boolean {
  const work = exchanges.filter((one) => one.ordinal > 0 && !isTransactionControl(one));
  const isCreation = ({ request }: Exchange): boolean =>
    request.effect === 'write' && request.records !== undefined && request.condition === undefined;
  const isRefusal = (one: Exchange): boolean =>
    (one.busyRecord !== undefined && one.lockEffect === undefined) ||
    one.reply?.refusal === 'lock' ||
    (isCreation(one) && one.reply?.injected !== true && effectOf(one) === 'wrote-nothing');
  const last = work.findLast(isRefusal);
  if (last === undefined) return work.at(-1)?.request.sql?.sessionLock?.action === 'try';
  return !work.some(
    (one) =>
      one.lockEffect === 'acquire' ||
      (one.signature === last.signature && effectOf(one) === 'wrote'),
  );
}

/** It never worked under the lock, which was busy or whose acquire fencepost had delayed. An error is then ordinary. */
function wasKeptFromWork(exchanges: readonly Exchange[], model: LockModel): boolean {
  const wasDelayed = ({ wasHeld, arrivedMs, sentMs = Infinity }: Exchange): boolean =>
    wasHeld === true && sentMs - arrivedMs > promptReplyMs;
  const isObstacle = (one: Exchange): boolean =>
    one.busyRecord !== undefined || (wasDelayed(one) && asksForLock(one, model));
  const first = exchanges.findIndex(isObstacle);
  return (
    first !== -1 && !exchanges.slice(first).some((one) => one.occurrence > 0 && isData(one, model))
  );
}

/** The renewals in a record that did not succeed, and the work that followed them. */
import {
  isCommittedData,
  type RecordedGrant,
  type RecordedRequest,
  type TrialFacts,
} from '../record/trial.ts';
import { testTraitsOf } from '../../chaos/fault-table/table.ts';

/** A lock without an expiry is lost when a rival reclaims it from a holder that has stopped its heartbeats. */
export function wasLost({ end, expires }: RecordedGrant, { fault }: TrialFacts): boolean {
  return (
    end === 'expired' ||
    (end === 'taken' && expires === false && testTraitsOf(fault).need === 'lost-lease')
  );
}

export function isGrantedAt(
  { grants }: TrialFacts,
  { instance }: RecordedRequest,
  atMs: number,
): boolean {
  return grants.some(
    (one) => one.instance === instance && one.fromMs <= atMs && atMs < (one.toMs ?? Infinity),
  );
}

/**
 * The renewals that the server answered, and that did not extend a lease.
 * @param renewals the signatures of the renewals in the baselines. Short work ends before its first
 * renewal, so an unknown write to the lock that changed nothing counts too, unless it is a DELETE.
 */
export function refusedRenewals(
  requests: readonly RecordedRequest[],
  renewals: readonly string[],
): readonly RecordedRequest[] {
  const others = requests.flatMap(({ lockEffect = 'renew', signature }) =>
    lockEffect === 'renew' ? [] : signature,
  );
  return requests
    .filter(
      ({ lockEffect, reply, role }) =>
        lockEffect === undefined && role !== 'transaction' && reply?.injected === false,
    )
    .filter(
      ({ signature, role, contests, effect, sql }) =>
        renewals.includes(signature) ||
        (role === 'lock' &&
          contests === true &&
          effect === 'wrote-nothing' &&
          sql?.verbs.includes('delete') !== true &&
          !others.includes(signature)),
    );
}

/** Finds a renewal of a lost lock, and a write that the instance began after the reply to that renewal. */
export function ignoredRenewal(
  { instance, toMs }: RecordedGrant,
  facts: TrialFacts,
  renewals: readonly string[],
): readonly RecordedRequest[] {
  const { requests } = facts;
  const own = requests.filter((one) => one.instance === instance && one.rerun !== true);
  const renewal =
    [...refusedRenewals(requests, renewals), ...abandonedRenewals(requests)].find(
      (one) => own.includes(one) && (one.sentMs ?? 0) > (toMs ?? 0),
    ) ?? own.find((one) => isFailedRenewal(one, renewals) && one.arrivedMs > (toMs ?? 0));
  if (renewal === undefined) return [];
  const work = own.filter(
    ({ role, signature }) => role === 'data' && signature !== renewal.signature,
  );
  // A write that the new holder does not make may only record that the work was abandoned.
  const usual = new Set(
    requests.flatMap((one) => (one.instance === instance ? [] : one.signature)),
  );
  const later = work.filter(({ arrivedMs }) => arrivedMs > renewal.arrivedMs);
  // Any other renewal may come from a timer, even if it falls between two requests of the work.
  const isUsualStep = renewals.includes(renewal.signature) || renewal.overtaken === false;
  const isBesideWork = !isUsualStep || isStepUnderWay(renewal, work, facts);
  const write = (isBesideWork ? afterFirstStep(later) : later)
    .filter(({ arrivedMs, signature }) => arrivedMs > renewal.atMs && usual.has(signature))
    .find(
      ({ committedMs, atMs }) => committedMs !== undefined && !isGrantedAt(facts, renewal, atMs),
    );
  return write === undefined ? [] : [renewal, write];
}

/** Requests are one step if the program sends each before it has the reply to the one before. */
function afterFirstStep(work: readonly RecordedRequest[]): readonly RecordedRequest[] {
  const next = work.findIndex(
    ({ pipelined, arrivedMs }, index) =>
      pipelined !== true && arrivedMs >= (work[index - 1]?.atMs ?? Infinity),
  );
  return next === -1 ? [] : work.slice(next);
}

/** A timer renews in parallel with the work, so the step that is running cannot know the reply yet. */
function isStepUnderWay(
  renewal: RecordedRequest,
  work: readonly RecordedRequest[],
  facts: TrialFacts,
): boolean {
  const { instance, arrivedMs, reply } = renewal;
  const { arrivedMs: beganMs = Infinity, atMs: endedMs = 0 } =
    work.findLast((one) => one.arrivedMs < arrivedMs) ?? {};
  if (renewal.overtaken === true || endedMs > arrivedMs) return true;
  // fencepost injects an error into a renewal after a resumption only if an earlier trial saw the work wait for its
  // reply.
  if (reply?.injected === true) return false;
  const resumption = facts.events.find((one) => one.instance === instance && one.kind === 'resume');
  return resumption !== undefined && beganMs < resumption.atMs && resumption.atMs < arrivedMs;
}

function isFailedRenewal(
  { signature, reply }: RecordedRequest,
  renewals: readonly string[],
): boolean {
  return reply?.injected === true && renewals.includes(signature);
}

export function ignoredRenewalText(
  { instance, name }: RecordedGrant,
  { role, reply }: RecordedRequest,
): string {
  const wasRefused = role === 'lock' && reply?.injected !== true;
  return `${instance} continued after its renewal of ${name} ${wasRefused ? 'was refused' : 'had failed'}, and wrote without the lock.`;
}

/** The statements of transactions that began as a renewal does, and were never committed. */
function abandonedRenewals(requests: readonly RecordedRequest[]): readonly RecordedRequest[] {
  const steps = requests.filter(({ renewing, inTransaction }) => renewing && inTransaction);
  if (steps.some(isCommittedData)) return [];
  const isStep = ({ signature }: RecordedRequest): boolean =>
    steps.some((one) => one.signature === signature);
  return requests.filter((one) => {
    if (one.renewing === true || one.role === 'transaction' || !isStep(one)) return false;
    const next = requests.find(
      ({ connection, arrivedMs }) => connection === one.connection && arrivedMs > one.arrivedMs,
    );
    return next === undefined || (next.sql?.control === 'end' && next.sql.commits !== true);
  });
}

/** Completes a draft by running its program, and checks that a test of the result can start. */
import { mailText } from '../../chaos/model/mail-text.ts';
import { globMatcher } from '../../base/domain/glob.ts';
import { lockChannel, type AppProblem } from '../../chaos/model/app-report.ts';
import { stringToText } from '../../base/domain/text.ts';
import { maskName } from '../../chaos/proxy/mask.ts';
import { countRequests, type AtMostOnce } from '../engine/at-most-once.ts';
import { repeatedRequests } from '../verdict/observations.ts';
import { type Baseline, BaselineRuns } from '../baseline/baseline.ts';
import { prepareLogins } from '../baseline/logins.ts';
import { noTickHint } from '../baseline/schedule-advice.ts';
import { workOf } from '../traffic/transactions.ts';
import { selectFaults, withoutPause, type FaultSelection } from '../baseline/fault-selection.ts';
import { firstRunOf } from '../baseline/find-cycle.ts';
import { findTask } from '../baseline/find-task.ts';
import { findJobLeases, type JobLeases } from '../baseline/job-leases.ts';
import { areTasksAlike } from '../file/enqueue.ts';
import { isLooping } from '../file/schema.ts';
import { isSqlFile } from '../file/spellings.ts';
import { ignoreInconclusive, Inconclusive } from '../../chaos/services/inconclusive.ts';
import { isIdempotencyHeader } from '../engine/data-state.ts';
import { lacksTable } from '../../base/domain/missing-table.ts';
import { caches, databases, lockServers, onlyLock } from './server-traits.ts';
import { channelsOf, type AppFileDraft, serversAt } from './draft.ts';
import { lockGlobs, observeRefusedTick, withProbedKeys, withStudiedKeys } from './guesses.ts';
import { ListensElsewhere, probe, type ProbeResult } from './probe.ts';
import { withTestbed } from './session.ts';
import type { TestbedRequest } from '../testbed/servers.ts';
import type { Exchange } from '../traffic/trace.ts';
import { KeptProcesses } from '../reuse/kept-processes.ts';

export type RequestFor = (draft: AppFileDraft) => TestbedRequest;

/** The servers that can be started for these candidates, and the first to try as the lock. */
export function firstServers(
  candidates: readonly string[],
): Pick<AppFileDraft, 'servers' | 'lockSystem'> {
  const lockSystem = lockServers.find((one) => candidates.includes(one));
  const servers = candidates.filter(
    (one) => [lockSystem, ...caches, 'smtp', ...databases].includes(one) || one.startsWith('http:'),
  );
  return { servers, lockSystem };
}

/** Repeats the work with a first start if the setup misses a table. @throws {Inconclusive} */
export async function withTables<T>(
  draft: AppFileDraft,
  work: (draft: AppFileDraft) => Promise<T>,
): Promise<T> {
  try {
    return await work(draft);
  } catch (error) {
    const mayMigrate = Object.keys(draft.operations).length > 0 && draft.startsFirst !== true;
    if (!mayMigrate || !(error instanceof Inconclusive) || !lacksTable(error.message)) throw error;
    // Flyway and Hibernate create the tables when the service starts.
    return work({ ...draft, startsFirst: true });
  }
}

/** Their replay has shown that the operations of a recording work alone, so one process can run them all. @throws {Inconclusive} */
export async function observeRecorded(
  given: AppFileDraft,
  requestFor: RequestFor,
): ReturnType<typeof observeProgram> {
  const { operations } = given;
  const steps = Object.values(operations).reverse();
  if (steps.length === 1) return observeProgram(given, requestFor);
  try {
    const { draft, seen } = await observeProgram(
      { ...given, operations: { all: steps.flat() } },
      requestFor,
    );
    // An invariant for a stub needs the calls of each operation.
    if (stubsUsed(draft, seen).length === 0) {
      // The best lock of one operation may rank below that of another.
      const sureNames = seen.sureNames.length > 0 ? [...seen.sureNames, ...seen.otherNames] : [];
      return {
        draft: { ...draft, operations },
        seen: { ...seen, sureNames, operations: new Map() },
      };
    }
  } catch (error) {
    if (!(error instanceof Inconclusive) || error.problem.code !== 'no-work') throw error;
  }
  return observeProgram(given, requestFor);
}

/** Tries each server that the program writes to as the lock service. @throws {Inconclusive} */
export async function observeProgram(
  given: AppFileDraft,
  requestFor: RequestFor,
  tried: readonly (string | undefined)[] = [given.lockSystem],
  earlierSetupMs = 0,
): Promise<{ draft: AppFileDraft; seen: ProbeResult }> {
  const [draft, probed] = await withTables(
    given,
    async (one) =>
      [
        one,
        await withTestbed(requestFor(one), (testbed) => probe(testbed, one.usesScheduler)),
      ] as const,
  );
  // Only the first run shows how long the setup takes. The others load its saved data.
  const seen = { ...probed, setupMs: Math.max(probed.setupMs, earlierSetupMs) };
  // The user can correct the response of a stub only in the file, so that must be written.
  const isOfStub = stubsUsed(draft, seen).length > 0 && !(seen.failure instanceof ListensElsewhere);
  if (seen.failure !== undefined && !isOfStub) throw seen.failure;
  const next = possibleLockServers(draft, seen.work).find((one) => !tried.includes(one));
  if (seen.lockNames.length === 0 && next !== undefined) {
    const servers = draft.servers.filter((one) => !onlyLock.includes(one));
    const nextDraft = { ...draft, servers, lockSystem: next };
    // The program may need the server that this attempt leaves out.
    const found = await observeProgram(nextDraft, requestFor, [...tried, next], seen.setupMs).catch(
      ignoreUnlessBypassed,
    );
    if (found !== undefined) return found;
  }
  if (seen.failure === undefined) {
    requireWork(seen);
    requireSeedUsed(draft, seen);
  }
  return { seen, draft: finalDraft(draft, seen) };
}

function ignoreUnlessBypassed(error: unknown): undefined {
  if (!(error instanceof Inconclusive) || error.problem.code === 'proxy-bypassed') throw error;
}

/** The servers in which these requests may have taken a lock. */
export function possibleLockServers(
  draft: AppFileDraft,
  work: readonly Exchange[],
): readonly string[] {
  const used = work
    .filter(
      ({ request: { effect, text } }) =>
        (effect === 'write' && text !== 'PUBLISH') || /lock/i.test(text),
    )
    .map(({ channel }) => channel);
  return serversAt(draft, used).filter((one) => lockServers.includes(one));
}

function stubsUsed(draft: AppFileDraft, { used }: ProbeResult): readonly string[] {
  const stubs = [...channelsOf(draft)].filter(([server]) => server.startsWith('http:'));
  return stubs.map(([, channel]) => channel).filter((channel) => used.includes(channel));
}

function requireWork(seen: ProbeResult): void {
  const { work, lockNames, listens, isJob, answer, fullAnswer, summary } = seen;
  if (lockNames.length > 0 || work.some(({ request }) => request.effect === 'write')) return;
  const isWaiting = !isJob && answer === undefined;
  if (listens && isWaiting) {
    const hint = `Give the request with --trigger 'POST /path', and with --body and --header if it needs them. ${noTickHint.trim()}`;
    throw new Inconclusive('no-work', 'the program is a service that waits for a request', hint);
  }
  throw new Inconclusive(
    'no-work',
    `the program took no lock and changed no data (${summary.replace(answer ?? '', () => fullAnswer ?? '')})`,
    answer?.startsWith('status 3') === true
      ? 'The request was redirected. Check the trailing slash of its path, and its credentials.'
      : `${isWaiting ? noTickHint : ''}Give it one item of work with --setup.`,
  );
}

/** A refusal with status 200 may still write a session, which is not the work. */
function requireSeedUsed(draft: AppFileDraft, seen: ProbeResult): void {
  const { work, filled, lockNames, fullAnswer } = seen;
  const seeded = serversAt(draft, filled).find((one) => databases.includes(one));
  const usesSeed = workOf(work).some(
    ({ channel, request }) => filled.includes(channel) && request.setup !== true,
  );
  if (fullAnswer === undefined || seeded === undefined || usesSeed || lockNames.length > 0) return;
  throw new Inconclusive(
    'no-work',
    `the request did not use the ${seeded} database that the setup filled. It got ${fullAnswer}`,
    'If that is a refusal, add the credentials with --header, or record a login for --har. If the request needs no database, remove its --setup.',
  );
}

function finalDraft(draft: AppFileDraft, seen: ProbeResult): AppFileDraft {
  const { lockSystem = '', steps } = draft;
  const used = serversAt(draft, seen.used);
  const needed = [
    serversAt(draft, [...seen.connected, ...seen.filled]),
    draft.usedBefore ?? [],
    [...draft.at.keys()],
    steps.some((step) => isSqlFile(step) || step.includes('migrat')) ? databases : [],
  ].flat();
  const servers = draft.servers.filter((one) => used.includes(one) || needed.includes(one));
  const idle = servers.filter((one) => !used.includes(one));
  const hasLock =
    seen.lockNames.length > 0 || (onlyLock.includes(lockSystem) && servers.includes(lockSystem));
  // Two instances start at once, perhaps on a busy machine.
  const timeoutS = Math.ceil((5 * seen.startMs + 2 * (seen.periodMs ?? 0)) / 30_000) * 30;
  return {
    ...draft,
    servers,
    idle,
    final: true,
    lockNames: seen.mustNameLock ? lockGlobs([...seen.lockNames, ...seen.sureNames]) : undefined,
    lockCandidates: lockGlobs(seen.candidates),
    mode: seen.isJob ? 'job' : 'service',
    ownPorts: draft.ownPorts.filter((name) => seen.listens || name !== 'PORT' || !seen.isJob),
    lockSystem: hasLock ? lockSystem : undefined,
    timeout: timeoutS > 30 ? `${timeoutS}s` : undefined,
  };
}

const slowStartMs = 8000;

export interface Verified {
  readonly draft: AppFileDraft;
  readonly baseline?: Baseline;
  /** The servers to which the baselines connected without a proxy. */
  readonly unproxied?: ReadonlySet<string>;
  /** What would make a test inconclusive. */
  readonly problems: readonly AppProblem[];
}

/** Runs the baselines of a test, and adds the keys and the invariants that they suggest. */
export async function verify(
  draft: AppFileDraft,
  seen: ProbeResult,
  requestFor: RequestFor,
): Promise<Verified> {
  if (seen.failure !== undefined) {
    const stub = stubsUsed(draft, seen).at(-1) ?? '';
    const hint = `The HTTP stubs answered {}. If the program needs more, write under "dependencies": ${stub}: { type: http, respond: { body: { id: 1 } } }`;
    return { draft, problems: [{ ...seen.failure.problem, hint }] };
  }
  const probed = withProbedKeys(draft, seen);
  if (seen.operations !== undefined) return verifyOperations(probed, seen.operations, requestFor);
  const request = requestFor(draft);
  // The test repeats these runs, so a slow program gets only those that can add to the file.
  const loops = isLooping(request.file);
  const needsBaselines = !isSlow(draft, seen, loops) || stubsUsed(draft, seen).length > 0;
  if (!needsBaselines && !loops) return { draft: probed, problems: [] };
  try {
    return await withTestbed(request, async (opened, undoing) => {
      const leases = await findJobLeases(opened, undoing);
      if (needsBaselines)
        return runBaselines(probed, seen, leases, await selectFaults(undefined, request));
      const first = await firstRunOf(leases.testbed, 'A', leases.firstRun);
      return { draft: withStudiedKeys(probed, seen, first), problems: [] };
    });
  } catch (error) {
    if (!(error instanceof Inconclusive) || error.problem.code === 'proxy-bypassed') throw error;
    return { draft: probed, problems: [error.problem] };
  }
}

/** Only the baselines confirm the unit of a service without a trigger, so they are worth a slow start. */
function isSlow({ before }: AppFileDraft, seen: ProbeResult, loops: boolean): boolean {
  if (loops) return (seen.periodMs ?? 0) > slowStartMs;
  return Math.max(seen.setupMs, seen.startMs) > slowStartMs || before.length > 0;
}

/** @throws {Inconclusive} */
async function runBaselines(
  draft: AppFileDraft,
  seen: ProbeResult,
  { testbed: opened, firstRun }: JobLeases,
  wanted: FaultSelection,
): Promise<Verified> {
  const faults = (opened.lock ?? opened.leaseChannel) === undefined ? withoutPause(wanted) : wanted;
  const testbed = { ...opened, logins: (await prepareLogins(opened, undefined)).logins };
  const pool = new KeptProcesses(testbed);
  const baseline = await new BaselineRuns(pool, firstRun).run(faults).finally(() => pool.clear());
  await observeRefusedTick(testbed, baseline).catch(ignoreInconclusive);
  return {
    draft: { ...withStudiedKeys(draft, seen, baseline), atMostOnce: singleWrites(baseline) },
    baseline,
    unproxied: testbed.direct,
    problems: baseline.problems,
  };
}

/** Moves the last step to `app.enqueue`, if an experiment shows that it gives a worker its task. */
export async function withFoundEnqueue(
  draft: AppFileDraft,
  { periodMs, failure, work }: ProbeResult,
  requestFor: RequestFor,
): Promise<AppFileDraft> {
  const request = requestFor(draft);
  // A worker also has timers, and waits for its tasks with a blocking read.
  const isTimer = periodMs !== undefined && !work.some((one) => one.request.blocking === true);
  if (!isLooping(request.file) || isTimer || (failure ?? draft.enqueue) !== undefined) return draft;
  if (request.file.prepare.at(-1)?.command === undefined) return draft;
  const worker = await withTestbed(request, (testbed) =>
    findTask(testbed, 'A').catch(ignoreInconclusive),
  );
  const { enqueueing } = worker?.profile ?? {};
  if (enqueueing === undefined || !areTasksAlike(enqueueing)) return draft;
  const count = enqueueing.prepare.length - Number(draft.startsFirst === true);
  return { ...draft, steps: draft.steps.slice(0, count), enqueue: draft.steps.at(-1) };
}

/** Only an operation that calls an HTTP service can add an invariant. The test checks all else. */
async function verifyOperations(
  draft: AppFileDraft,
  results: ReadonlyMap<string, ProbeResult>,
  requestFor: RequestFor,
): Promise<Verified> {
  const found = new Map<string, AtMostOnce>();
  const callers = [...results].filter(([, seen]) => stubsUsed(draft, seen).length > 0);
  for (const [name, seen] of callers.filter(([, { failure }]) => failure === undefined)) {
    const operations = { [name]: draft.operations[name] ?? [] };
    const single = await verify({ ...draft, operations, idle: draft.servers }, seen, requestFor);
    // Two operations may each be right to make the same call once.
    const isShared = (channel: string): boolean =>
      callers.some(([other, { used }]) => other !== name && used.includes(channel));
    for (const one of single.draft.atMostOnce) if (!isShared(one.on)) found.set(one.name, one);
  }
  return { draft: { ...draft, atMostOnce: [...found.values()] }, problems: [] };
}

/** The HTTP writes of the first instance that the second did not repeat. */
function singleWrites({ faultFree }: Baseline): readonly AtMostOnce[] {
  const found = new Map<string, AtMostOnce>();
  for (const { instance, channel, request } of faultFree) {
    const { http } = request;
    if (instance !== 'A' || channel === lockChannel || request.effect !== 'write') continue;
    if (http === undefined || request.text === mailText) continue;
    const path = maskName(http.path);
    const matches = globMatcher([path], 'exact');
    const isRepeated = faultFree.some(
      (one) =>
        one.instance === 'B' &&
        one.channel === channel &&
        one.request.http?.method === http.method &&
        matches(stringToText(one.request.http.path)),
    );
    const idempotencyHeader = Object.keys(http.headers).find(isIdempotencyHeader);
    const name = ['one', channel, http.method, ...(path.match(/[a-z]\w*/gi) ?? []).slice(-2)]
      .join('-')
      .toLowerCase();
    const spec = { name, on: channel, request: `${http.method} ${path}`, idempotencyHeader };
    const counted = countRequests(spec, faultFree, { faultFree, periodic: [] });
    const holds = repeatedRequests(counted) === undefined;
    if (!isRepeated && holds && matches(stringToText(http.path))) found.set(name, spec);
  }
  return [...found.values()];
}

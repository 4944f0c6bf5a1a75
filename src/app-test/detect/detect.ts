/** Completes a draft by running its program, and checks that a test of the result can start. */
import { globMatcher } from '../../domain/glob.ts';
import { lockChannel, type AppProblem } from '../../domain/run/app-report.ts';
import { stringToText } from '../../domain/text.ts';
import { maskName } from '../../proxy/mask.ts';
import { checkAtMostOnce, type AtMostOnce } from '../engine/at-most-once.ts';
import { findBaseline, type Baseline } from '../baseline/baseline.ts';
import { selectFaults } from '../baseline/fault-selection.ts';
import { isSqlFile } from '../file/spellings.ts';
import { Inconclusive } from '../servers/inconclusive.ts';
import { isIdempotencyHeader } from '../engine/data-state.ts';
import { lacksTable } from '../../domain/missing-table.ts';
import { databases, lockServers } from './addresses.ts';
import { channelsOf, type AppFileDraft } from './draft.ts';
import { probe, type ProbeResult } from './probe.ts';
import { withSession } from './session.ts';
import type { SessionRequest } from '../environment/test-session.ts';

export type RequestFor = (draft: AppFileDraft) => SessionRequest;

/** The servers that can be started for these candidates, and the first to try as the lock. */
export function firstServers(
  candidates: readonly string[],
): Pick<AppFileDraft, 'servers' | 'lockSystem'> {
  const lockSystem = [...lockServers, ...databases].find((one) => candidates.includes(one));
  const servers = candidates.filter(
    (one) => [lockSystem, 'redis', ...databases].includes(one) || one.startsWith('http:'),
  );
  return { servers, lockSystem };
}

/** Tries each server that the program writes to as the lock service. @throws {Inconclusive} */
export async function observeProgram(
  draft: AppFileDraft,
  requestFor: RequestFor,
  tried: readonly (string | undefined)[] = [draft.lockSystem],
  earlierSlowestMs = 0,
): Promise<{ draft: AppFileDraft; seen: ProbeResult }> {
  const probed = await withSession(requestFor(draft), probe).catch((error: unknown) => {
    const mayMigrate = draft.trigger !== undefined && draft.startsFirst !== true;
    if (mayMigrate && error instanceof Inconclusive && lacksTable(error.message)) return undefined;
    throw error;
  });
  // Flyway and Hibernate create the tables when the service starts.
  if (probed === undefined)
    return observeProgram({ ...draft, startsFirst: true }, requestFor, tried);
  // Only the first run shows how long the setup takes. The others load its saved data.
  const seen = { ...probed, slowestMs: Math.max(probed.slowestMs, earlierSlowestMs) };
  const channels = channelsOf(draft);
  // The user can correct the response of a stub only in the file, so that must be written.
  if (seen.failure !== undefined && stubsUsed(draft, seen).length === 0) throw seen.failure;
  const mayLock = (server: string): boolean =>
    seen.work.some(
      ({ channel, request }) =>
        channel === channels.get(server) &&
        (request.effect === 'write' || /lock/i.test(request.text)),
    );
  const next = draft.servers.find(
    (one) => !one.startsWith('http:') && !tried.includes(one) && mayLock(one),
  );
  if (seen.lockNames.length > 0 || next === undefined) {
    if (seen.failure === undefined) requireWork(seen);
    return { seen, draft: finalDraft(draft, seen) };
  }
  const servers = draft.servers.filter((one) => !onlyLock.test(one));
  const nextDraft = { ...draft, servers, lockSystem: next };
  return observeProgram(nextDraft, requestFor, [...tried, next], seen.slowestMs);
}

function stubsUsed(draft: AppFileDraft, { used }: ProbeResult): readonly string[] {
  const stubs = [...channelsOf(draft)].filter(([server]) => server.startsWith('http:'));
  return stubs.map(([, channel]) => channel).filter((channel) => used.includes(channel));
}

/** These cannot be dependencies. */
const onlyLock = /^(?:etcd|zookeeper)$/;

function requireWork({ work, lockNames, listens, isJob, answer, summary }: ProbeResult): void {
  if (lockNames.length > 0 || work.some(({ request }) => request.effect === 'write')) return;
  if (listens && !isJob && answer === undefined) {
    const hint =
      "Give the request with --trigger 'POST /path', and with --body and --header if it needs them.";
    throw new Inconclusive('no-work', 'the program is a service that waits for a request', hint);
  }
  throw new Inconclusive(
    'no-work',
    `the program took no lock and changed no data (${summary})`,
    answer?.startsWith('status 3') === true
      ? 'The request was redirected. Check the trailing slash of its path, and its credentials.'
      : 'Give it one item of work with --setup. If it takes an address from a variable that was not found, name that variable in .env.example.',
  );
}

function finalDraft(draft: AppFileDraft, seen: ProbeResult): AppFileDraft {
  const { lockSystem = '', steps } = draft;
  const channels = channelsOf(draft);
  const isIn = (list: readonly string[], server: string): boolean =>
    list.includes(channels.get(server) ?? '');
  const idle = draft.servers.filter(
    (one) =>
      !isIn(seen.used, one) &&
      (isIn([...seen.connected, ...seen.filled], one) ||
        (databases.includes(one) &&
          steps.some((step) => isSqlFile(step) || step.includes('migrat')))),
  );
  const servers = draft.servers.filter((one) => isIn(seen.used, one) || idle.includes(one));
  const hasLock =
    seen.lockNames.length > 0 || (onlyLock.test(lockSystem) && servers.includes(lockSystem));
  // Two instances start at once, perhaps on a busy machine.
  const timeoutS = Math.ceil((5 * seen.slowestMs) / 30_000) * 30;
  return {
    ...{ ...draft, servers, idle, final: true, lockName: seen.lockName },
    mode: seen.isJob ? 'job' : 'service',
    ownPorts: draft.ownPorts.filter((name) => seen.listens || name !== 'PORT' || !seen.isJob),
    lockSystem: hasLock ? lockSystem : undefined,
    timeout: timeoutS > 30 ? `${timeoutS}s` : undefined,
  };
}

const slowStartMs = 8000;

export interface Verified {
  readonly draft: AppFileDraft;
  readonly baseline: Baseline | undefined;
  /** What would make a test inconclusive. */
  readonly problems: readonly AppProblem[];
}

/** Runs the baselines of a test, and adds the invariants that they suggest. */
export async function verify(
  draft: AppFileDraft,
  seen: ProbeResult,
  requestFor: RequestFor,
): Promise<Verified> {
  if (seen.failure !== undefined) {
    const stub = stubsUsed(draft, seen).at(-1) ?? '';
    const hint = `The HTTP stubs answered {}. If the program needs more, write under "dependencies": ${stub}: { type: http, respond: { body: { id: 1 } } }`;
    return { draft, baseline: undefined, problems: [{ ...seen.failure.problem, hint }] };
  }
  // The test repeats these runs, so a slow program gets them only if they can add an invariant.
  if (seen.slowestMs > slowStartMs && stubsUsed(draft, seen).length === 0)
    return { draft, baseline: undefined, problems: [] };
  const request = requestFor(draft);
  const faults = await selectFaults(undefined, request);
  try {
    const baseline = await withSession(request, (context) => findBaseline(context, faults));
    const atMostOnce = singleWrites(baseline);
    return { draft: { ...draft, atMostOnce }, baseline, problems: baseline.problems };
  } catch (error) {
    if (!(error instanceof Inconclusive) || error.problem.code === 'proxy-bypassed') throw error;
    return { draft, baseline: undefined, problems: [error.problem] };
  }
}

/** The HTTP writes of the first instance that the second did not repeat. */
function singleWrites({ faultFree }: Baseline): readonly AtMostOnce[] {
  const found = new Map<string, AtMostOnce>();
  for (const { instance, channel, request } of faultFree) {
    const { http } = request;
    if (
      instance !== 'A' ||
      channel === lockChannel ||
      http === undefined ||
      request.effect !== 'write'
    )
      continue;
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
    const holds = checkAtMostOnce(spec, faultFree, { faultFree, periodic: [] }) === undefined;
    if (!isRepeated && holds && matches(stringToText(http.path))) found.set(name, spec);
  }
  return [...found.values()];
}

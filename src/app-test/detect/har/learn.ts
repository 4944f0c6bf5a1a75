/** Replays a recording against the program, and completes a draft with its steps. */
import type { Testbed } from '../../testbed/testbed.ts';
import { inheritedEnv } from '../../file/read.ts';
import { Inconclusive, ignoreInconclusive } from '../../../chaos/services/inconclusive.ts';
import { caches, onlyLock } from '../server-traits.ts';
import { withTables, type RequestFor, possibleLockServers } from '../detect.ts';
import {
  namedOperations,
  stepText,
  type AppFileDraft,
  type WrittenStep,
  serversAt,
} from '../draft.ts';
import { withTestbed } from '../session.ts';
import { describeSession } from './describe.ts';
import {
  businessNames,
  planOf,
  variablesOf,
  withCaptures,
  writersOf,
  type ReplayedSession,
  type ReplayedStep,
  type SessionPlan,
  isTracking,
} from './plan.ts';
import { isReading } from './read.ts';
import { expectedInstead } from './refusal.ts';
import { withReplay, type ReplaySteps } from './replay.ts';
import type { HarRecording } from './select.ts';
import { SessionTranslator } from './translator.ts';
import { without } from '../../../base/domain/multiset.ts';

export interface RecordingInput {
  readonly recording: HarRecording;
  /** They are added to every request. */
  readonly headers: Readonly<Record<string, string>> | undefined;
}

export interface LearnedSession {
  readonly draft: AppFileDraft;
  /** What was kept, and why. */
  readonly lines: readonly string[];
  /** The variables that the user must export, each with its meaning. */
  readonly exports: ReadonlyMap<string, string>;
}

interface FullReplay extends ReplayedSession {
  readonly refusedReads: readonly string[];
  /** A refusal asked for HTTP authentication, which browsers leave out of a recording. */
  readonly wantsHeader: boolean;
}

/** Each operation costs a start of the program. */
const maxOperations = 10;

/** @param onFirstReplay gets a complete draft with one operation and no lock @throws {Inconclusive} */
export function learnSession(
  first: AppFileDraft,
  input: RecordingInput,
  requestFor: RequestFor,
  onFirstReplay: (early: LearnedSession) => void,
): Promise<LearnedSession> {
  // This trigger is never sent. It shows on which port the service must listen.
  const waiting = { ...first, operations: { replay: [{ http: 'GET /' }] } };
  return withTables(waiting, (draft) =>
    withTestbed(requestFor(draft), async (testbed) => {
      const learned = (session: FullReplay, plan: SessionPlan): LearnedSession => {
        const env = inheritedEnv(testbed.file, testbed.env);
        const secrets = variablesOf([...plan.before, ...plan.operations.flat()], session).flatMap(
          ([, { secret, value }]) =>
            secret === undefined || env[secret.variable] !== undefined ? [] : { ...secret, value },
        );
        const secretEnv = Object.fromEntries(
          secrets.map(({ variable, value }) => [variable, value]),
        );
        return {
          draft: { ...withPlan(draft, plan, session), secretEnv },
          lines: describeSession(input.recording, session, plan, session.refusedReads),
          exports: new Map(secrets.map(({ variable, meaning }) => [variable, meaning])),
        };
      };
      const choose = async (session: FullReplay, replay: ReplaySteps): Promise<LearnedSession> => {
        const chosen = await choosePlan(testbed, session, replay, (plan) => {
          const early = learned(session, plan);
          const own = withUsedServers({ ...early.draft, lockSystem: draft.lockSystem }, plan);
          onFirstReplay({ ...early, draft: own });
        });
        return learned(session, chosen);
      };
      // Only a program that remembers the first replay needs a new process for each further one.
      const [session, result] = await replayAll(testbed, input, (full, again) =>
        choose(full, again).catch(ignoreInconclusive),
      );
      return result ?? choose(session, (work) => withReplay(testbed, work));
    }),
  );
}

function withPlan(draft: AppFileDraft, plan: SessionPlan, session: ReplayedSession): AppFileDraft {
  const written = (steps: readonly ReplayedStep[]): AppFileDraft['before'] =>
    steps.map((one) => withCaptures(one, plan, session));
  const vars = variablesOf([...plan.before, ...plan.operations.flat()], session).flatMap(
    ([name, { written: text }]) => (text === undefined ? [] : [[name, text] as const]),
  );
  const channels = plan.before.flatMap(({ outcome }) => outcome.channels);
  // Each server that is tried as the lock service costs a start, so the likeliest comes first.
  const writes = plan.operations.flat().flatMap(({ outcome }) => outcome.writes);
  const likely = possibleLockServers(draft, writes);
  const first = draft.lockSystem ?? '';
  return {
    ...draft,
    ...(caches.includes(first) && !likely.includes(first) && { lockSystem: likely[0] ?? first }),
    vars: Object.fromEntries(vars),
    before: written(plan.before),
    operations: namedOperations(plan.operations.map(written)),
    usedBefore: serversAt(draft, channels),
  };
}

function withUsedServers(draft: AppFileDraft, { operations }: SessionPlan): AppFileDraft {
  const used = operations.flat().flatMap(({ outcome }) => outcome.channels);
  const idle = without(draft.servers, serversAt(draft, used));
  const lockSystem = onlyLock.includes(draft.lockSystem ?? '') ? draft.lockSystem : undefined;
  return { ...draft, idle, lockSystem, final: true };
}

function replayAll<T>(
  testbed: Testbed,
  { recording, headers }: RecordingInput,
  next: (session: FullReplay, again: ReplaySteps) => Promise<T>,
): Promise<readonly [FullReplay, T]> {
  const translator = new SessionTranslator(recording, inheritedEnv(testbed.file, testbed.env));
  for (const secret of translator.credentials.secrets) testbed.secrets.add(secret);
  testbed.onProgress('running the setup');
  return withReplay(testbed, async (send, { program }, again) => {
    const steps: ReplayedStep[] = [];
    const refusedReads: string[] = [];
    let wantsHeader = false;
    for (const [index, request] of recording.requests.entries()) {
      testbed.onProgress(`replaying request ${index + 1} of ${recording.requests.length}`);
      const own = translator.stepFor(request);
      const step = headers ? withHeaders(own, headers) : own;
      const outcome = await send(step, translator.variables);
      const expected = expectedInstead(request, outcome.response);
      if (expected === undefined) {
        translator.learn(request, outcome.response);
        steps.push({ request, step, outcome, isLogin: translator.isLogin(request) });
        continue;
      }
      const text = `${stepText(step)} (${request.place}) got ${outcome.text}, but the HAR file has ${expected}`;
      wantsHeader ||= outcome.response.headers.some(([name]) => name === 'www-authenticate');
      // Another server may have answered a GET, as that of a front end does.
      if (!isReading(request) || program.closed)
        throw refused(`${text} (${program.summary})`, refusedReads, wantsHeader);
      refusedReads.push(text);
    }
    const session = { steps, variables: translator.variables, refusedReads, wantsHeader };
    return [session, await next(session, again)];
  });
}

/** They replace the recorded ones, whatever their case. */
function withHeaders(step: WrittenStep, headers: Readonly<Record<string, string>>): WrittenStep {
  const given = new Set(Object.keys(headers).map((name) => name.toLowerCase()));
  const kept = Object.entries(step.headers ?? {}).filter(
    ([name]) => !given.has(name.toLowerCase()),
  );
  return { ...step, headers: { ...Object.fromEntries(kept), ...headers } };
}

function refused(text: string, earlier: readonly string[], wantsHeader: boolean): Inconclusive {
  const ends = earlier.filter((_, at) => at === 0 || at === earlier.length - 1);
  return new Inconclusive(
    'setup-failed',
    `the replay was refused: ${text}${ends.length === 0 ? '' : `. Before that, ${ends.join(', and ')}`}`,
    wantsHeader
      ? "The program asked for HTTP authentication. Create the account with --setup, and add --header 'Authorization: ...'."
      : 'Create the account and the data of the browser session with --setup. Start to record before the login, in a private window.',
  );
}

/** The last real writer is an operation. So are those around it, as long as all succeed from the same state. */
async function choosePlan(
  testbed: Testbed,
  session: FullReplay,
  replay: ReplaySteps,
  onFirstPlan: (plan: SessionPlan) => void,
): Promise<SessionPlan> {
  const writers = writersOf(session).slice(-maxOperations);
  if (writers.length === 0) throw noWriter(session);
  const mainAt = writers.findLastIndex((one) => !isTracking(one) || writers.every(isTracking));
  const wider = writers.slice(0, Math.min(mainAt + 1, writers.length - 1));
  let failure = '';
  for (const keepsAllReads of [false, true]) {
    const single = planOf(session, writers.slice(mainAt, mainAt + 1), keepsAllReads);
    if (single === undefined) continue;
    testbed.onProgress('replaying the steps that were kept');
    failure = (await failureOf(replay, single, session)) ?? '';
    if (failure !== '') continue;
    onFirstPlan(single);
    for (const index of wider.keys()) {
      testbed.onProgress(`looking for independent operations (${index + 1} of ${wider.length})`);
      const plan = planOf(session, writers.slice(index), keepsAllReads);
      if (plan && (await failureOf(replay, plan, session)) === undefined) return plan;
    }
    return single;
  }
  throw new Inconclusive(
    'setup-failed',
    `the session succeeded only in its first replay. In the next, ${failure}`,
    'The program may keep data outside the temporary servers, such as in a file. Make it use them for all data.',
  );
}

/** Runs each operation after `before`. The first was recorded last, and so is the most likely to need another. */
async function failureOf(
  replay: ReplaySteps,
  plan: SessionPlan,
  session: ReplayedSession,
): Promise<string | undefined> {
  const given = new Map([...session.variables].filter(([, { capture }]) => capture === undefined));
  for (const operation of plan.operations) {
    const failure = await replay(async (send) => {
      for (const one of [...plan.before, ...operation]) {
        const { request, step } = one;
        const outcome = await send(withCaptures(one, plan, session), given);
        const text = `${stepText(step)} (${request.place}) got ${outcome.text}`;
        if (outcome.lacksCapture || expectedInstead(request, outcome.response)) return text;
        if (one !== operation.at(-1)) continue;
        const written = businessNames({ request, outcome }, session);
        const missing = businessNames(one, session).find((name) => !written.includes(name));
        if (missing !== undefined) return `${text}, and did not write ${missing}`;
      }
      return undefined;
    });
    if (failure !== undefined) return failure;
  }
  return undefined;
}

function noWriter({ steps, refusedReads, wantsHeader }: FullReplay): Inconclusive {
  const last = steps.findLast(({ request }) => !isReading(request)) ?? steps.at(-1);
  if (refusedReads.length > 0 && (last === undefined || last.isLogin || isReading(last.request)))
    return refused(refusedReads.at(-1) ?? '', refusedReads.slice(0, -1), wantsHeader);
  return new Inconclusive(
    'no-work',
    `no request in the HAR file changed data other than sessions${last ? `: ${stepText(last.step)} (${last.request.place}) got ${last.outcome.text}` : ''}`,
    'Record the login and the operation to test, and create their data with --setup. If the requests went to another host, select it with --har-host.',
  );
}

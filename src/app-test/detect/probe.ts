/** Runs a program once, to see which servers it uses, whether it exits, and whether it takes a lock. */
import { listeningPorts } from '../../base/platform/processes/connections.ts';
import { formatDuration } from '../../base/domain/duration.ts';
import { findTokens } from '../baseline/find-tokens.ts';
import { watchSleep } from '../baseline/first-tick.ts';
import { noteSchedule } from '../baseline/schedule-advice.ts';
import { readDataState } from '../engine/data-state.ts';
import { isLooping } from '../file/schema.ts';
import { workOf } from '../traffic/transactions.ts';
import { calledOperations, withTriggers } from '../baseline/survey.ts';
import { resultText } from '../instance/actions.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { Executor } from '../engine/executor.ts';
import { ignoreInconclusive, Inconclusive } from '../../chaos/services/inconclusive.ts';
import type { Instance } from '../instance/instance.ts';
import { isNovel, type Exchange } from '../traffic/trace.ts';
import { LockDiscovery, type IdentifiedLock } from '../lock/discovery.ts';
import type { InstanceGrant } from '../lock/grant.ts';
import { rankRecords } from './lock-candidates.ts';
import { maxTickWaitMs, periodOf } from './timer.ts';

export interface ProbeResult {
  /** Its requests, without those of a service's start. */
  readonly work: readonly Exchange[];
  /** The channels that received a request, and those that received a connection. */
  readonly used: readonly string[];
  readonly connected: readonly string[];
  /** The channels in which the setup left data. */
  readonly filled: readonly string[];
  /** It exited by itself. */
  readonly isJob: boolean;
  readonly listens: boolean;
  readonly lockNames: readonly string[];
  /** The lock must be named, because the program takes another while it starts. */
  readonly mustNameLock: boolean;
  /** The locks of all its jobs, without any that may be none. */
  readonly sureNames: readonly string[];
  /** The other records that it used like a lock. */
  readonly otherNames: readonly string[];
  /** The records that may be its lock, best first. */
  readonly candidates: readonly string[];
  /** The columns and keys that may hold a fencing token. */
  readonly tokens: readonly string[];
  readonly setupMs: number;
  /** From its start until its first work or its answer, without the wait for a tick. */
  readonly startMs: number;
  /** For a service without a trigger: the time between its ticks, if it repeated its work. */
  readonly periodMs: number | undefined;
  /** The answer to the trigger, such as `status 201`. */
  readonly answer: string | undefined;
  /** The same with the start of its body. */
  readonly fullAnswer: string | undefined;
  /** The result of each of several operations, by its name. */
  readonly operations?: ReadonlyMap<string, ProbeResult>;
  readonly summary: string;
  readonly failure: Inconclusive | undefined;
}

/** Silence after which the program has shown what it does. A JVM is silent for long while it starts. */
const quietMs = { answered: 1000, listening: 3000, released: 8000, other: 20_000 };
/** A service that listens for this long on other ports will not open its own. */
export const wrongPortMs = 8000;
/** The longest time between the request with which a tick finds its work, and its acquire. */
const tickStepMs = 500;
/** A service opens its port about when it begins its work. */
const startupMarginMs = 300;

/** Runs each of several operations alone. @throws {Inconclusive} */
export async function probe(testbed: Testbed, usesScheduler: boolean): Promise<ProbeResult> {
  const operations = new Map<string, ProbeResult>();
  for (const one of calledOperations(testbed.file)) {
    const seen = await probeOnce(
      { ...testbed, file: withTriggers(testbed.file, one, one) },
      usesScheduler,
    );
    if (seen.failure !== undefined && seen.answer === undefined) return seen;
    operations.set(one.name, seen);
  }
  const all = [...operations.values()];
  // An operation may succeed only after another, as a cancellation does.
  const first =
    all.find(({ failure }) => failure?.problem.code === 'program-crashed') ??
    all.find(({ failure }) => failure === undefined) ??
    all[0];
  if (first === undefined) return probeOnce(testbed, usesScheduler);
  const union = (key: 'used' | 'connected' | 'lockNames' | 'sureNames' | 'tokens'): string[] => [
    ...new Set(all.flatMap((one) => one[key])),
  ];
  return {
    ...first,
    operations,
    work: all.flatMap(({ work }) => work),
    used: union('used'),
    connected: union('connected'),
    lockNames: union('lockNames'),
    sureNames: union('sureNames'),
    tokens: union('tokens'),
    mustNameLock: all.some(({ mustNameLock }) => mustNameLock),
    setupMs: Math.max(...all.map(({ setupMs }) => setupMs)),
    startMs: Math.max(...all.map(({ startMs }) => startMs)),
  };
}

async function probeOnce(testbed: Testbed, usesScheduler: boolean): Promise<ProbeResult> {
  const discovery = new LockDiscovery(testbed.store);
  const scope = await discovery.initialScope(testbed.live);
  const executor = new Executor(testbed, { scope, profile: undefined }, 'detect');
  const beganMs = performance.now();
  testbed.onProgress('running the setup');
  return executor.run(['A'], async () => {
    const filled = await filledChannels(testbed);
    testbed.onProgress('running the program');
    const run = new Run(await executor.start('A'), usesScheduler);
    const ofWork = (): readonly InstanceGrant[] =>
      executor.tracker.grants.filter((one) => run.isWork(one));
    const sleep = watchSleep(executor, run.instance);
    const isDone = (): boolean => {
      if (testbed.file.app.trigger === undefined) sleep.poll();
      return run.isDone(discovery.choose(ofWork()).grants);
    };
    await executor.waitFor(isDone, undefined, 200);
    const { eligible, candidates } = rankRecords(discovery, ofWork(), run.work);
    const { grants } = discovery.identify(eligible);
    const lockNames = discovery.namesOf(grants);
    const all = discovery.namesOf(discovery.identify(executor.tracker.grants).grants);
    const every = discovery.identify(eligible, isLooping(testbed.file));
    const { instance, work } = run;
    const workMs = grants[0]?.fromMs ?? work[0]?.arrivedMs ?? 0;
    const periodMs = run.periodMs(grants);
    noteSchedule(testbed, periodMs);
    const firstMs = Math.max(workMs, instance.triggered?.atMs ?? 0) - instance.startedMs;
    return {
      work,
      lockNames,
      candidates,
      filled,
      periodMs,
      ...run.facts,
      failure: run.failure(),
      mustNameLock: lockNames.length > 0 && !all.every((one) => lockNames.includes(one)),
      sureNames: every.scope.guessed === true ? [] : discovery.namesOf(every.grants),
      otherNames: every.otherNames,
      tokens: await tokensOf(executor, every),
      setupMs: instance.startedMs - beganMs,
      startMs: Math.max(0, firstMs - (periodMs ?? 0)),
    };
  });
}

/** A token counts the grants of a lock, so a program without one has none. */
async function tokensOf(
  { testbed, exchanges }: Executor,
  { scope, grants }: IdentifiedLock,
): Promise<readonly string[]> {
  if (grants.length === 0) return [];
  // Every write of this run has looked like an acquire.
  const acquires = grants.flatMap(({ acquiredBy }) => acquiredBy ?? []);
  const own = exchanges.filter((one) => one.lockEffect === undefined || acquires.includes(one));
  const isLock = (record: string): boolean => scope.includes(record);
  const state = await readDataState({ testbed, exchanges: own, isLock }).catch(ignoreInconclusive);
  return findTokens(workOf(exchanges), state);
}

async function filledChannels({ services }: Testbed): Promise<readonly string[]> {
  const filled: string[] = [];
  for (const [channel, { data }] of services)
    if (((await data?.read?.(0, () => false)) ?? []).length > 0) filled.push(channel);
  return filled;
}

class Run {
  readonly instance: Instance;
  readonly #hasTrigger: boolean;
  readonly #usesScheduler: boolean;
  #listenedMs: number | undefined;

  constructor(instance: Instance, usesScheduler: boolean) {
    this.#usesScheduler = usesScheduler;
    this.#hasTrigger = instance.process.testbed.file.app.trigger !== undefined;
    this.instance = instance;
  }

  get work(): readonly Exchange[] {
    const { exchanges } = this.instance.valve.trace;
    return exchanges.filter(
      ({ ordinal, arrivedMs }) => ordinal > 0 && arrivedMs > this.#workFromMs,
    );
  }

  get facts(): Pick<
    ProbeResult,
    'used' | 'connected' | 'isJob' | 'listens' | 'answer' | 'fullAnswer' | 'summary'
  > {
    const { valve, process, program, triggered, summary } = this.instance;
    return {
      used: [...new Set(valve.trace.exchanges.map(({ channel }) => channel))],
      connected: [...process.proxyGroups].flatMap(([channel, { listeners }]) =>
        listeners.some((proxy) => proxy.wasUsed?.()) ? channel : [],
      ),
      isJob: program.closed && !this.#hasTrigger,
      listens: this.#listenedMs !== undefined,
      answer: triggered?.text,
      fullAnswer: triggered && resultText(triggered, process.testbed.redact),
      summary,
    };
  }

  get #workFromMs(): number {
    return this.#hasTrigger || this.instance.program.closed ? 0 : (this.#listenedMs ?? 0);
  }

  /** A migration tool takes a lock of its own while the service starts. */
  isWork({ acquiredBy, toMs = Infinity }: InstanceGrant): boolean {
    return this.#hasTrigger ? acquiredBy?.ordinal !== 0 : toMs > this.#workFromMs - startupMarginMs;
  }

  isDone(grants: readonly InstanceGrant[]): boolean {
    const { program, valve } = this.instance;
    if (program.closed) return true;
    this.#readSockets(program.pids());
    const lastMs = Math.max(
      valve.trace.exchanges.findLast(isNovel)?.arrivedMs ?? 0,
      this.#listenedMs ?? 0,
      this.instance.triggered?.atMs ?? 0,
    );
    const isQuiet = lastMs > 0 && performance.now() - lastMs > this.#patienceMs(grants);
    return isQuiet && !this.#awaitsTick(grants, lastMs);
  }

  /** From the acquires of its first lock. If it locks only items that are due, from the request that looks for them. */
  periodMs(grants: readonly InstanceGrant[]): number | undefined {
    const [first] = grants;
    if (this.#hasTrigger || this.instance.program.closed) return undefined;
    const acquiresMs = grants.flatMap(({ record, fromMs }) =>
      record === first?.record ? fromMs : [],
    );
    if (!this.#usesScheduler) return periodOf(acquiresMs, 2);
    const work = this.work.filter(
      ({ request }) => request.setup !== true && request.blocking !== true,
    );
    const actedMs =
      first?.acquiredBy?.arrivedMs ??
      work.find(({ request }) => request.effect === 'write')?.arrivedMs;
    const { signature } =
      work.findLast(
        ({ arrivedMs }) => arrivedMs < (actedMs ?? 0) && arrivedMs > (actedMs ?? 0) - tickStepMs,
      ) ??
      work.find(({ arrivedMs }) => arrivedMs === actedMs) ??
      {};
    const searchesMs = work.flatMap((one) => (one.signature === signature ? one.arrivedMs : []));
    return periodOf(acquiresMs, 1) ?? periodOf(searchesMs, 1);
  }

  /** A schedule of once a minute is silent for longer than any other program that has finished. */
  #awaitsTick(grants: readonly InstanceGrant[], lastMs: number): boolean {
    if (!this.#usesScheduler || this.#hasTrigger || this.periodMs(grants) !== undefined)
      return false;
    this.instance.process.testbed.onProgress(
      'waiting for a scheduled run. For an HTTP service, give --trigger',
    );
    const fromMs = grants[0]?.fromMs ?? lastMs;
    return performance.now() - fromMs < maxTickWaitMs;
  }

  #readSockets(pids: readonly number[]): void {
    if (this.#listenedMs === undefined && listeningPorts(pids)?.[0] !== undefined)
      this.#listenedMs = performance.now();
  }

  #patienceMs(grants: readonly InstanceGrant[]): number {
    const { triggered, isReady } = this.instance;
    const hasReleased = grants.some(({ toMs }) => toMs !== undefined);
    if (triggered !== undefined)
      return hasReleased || !triggered.ok ? quietMs.answered : quietMs.listening;
    // It may listen on another port than that of the trigger.
    if (this.#hasTrigger) return isReady || this.#listenedMs === undefined ? Infinity : wrongPortMs;
    if (hasReleased) return quietMs.released;
    return this.#listenedMs !== undefined && grants.length === 0
      ? quietMs.listening
      : quietMs.other;
  }

  failure(): Inconclusive | undefined {
    const { triggered, program, process } = this.instance;
    if (program.couldNotRun || program.hasCrashed) return startFailure(this.instance);
    if (!this.#hasTrigger || triggered?.ok === true) return undefined;
    if (triggered === undefined) return startFailure(this.instance);
    return new Inconclusive(
      'no-work',
      `the request got ${resultText(triggered, process.testbed.redact)} (${program.summary})`,
      hintForStatus(triggered.text),
    );
  }
}

/** In a private network, a service may keep a fixed port. */
export class ListensElsewhere extends Inconclusive {
  readonly ports: readonly number[];

  constructor({ problem }: Inconclusive, ports: readonly number[]) {
    super(problem.code, problem.message, problem.hint);
    this.ports = ports;
  }
}

/** Why a program crashed, or why a service gave no answer. */
export function startFailure(instance: Instance): Inconclusive {
  const { summary, program, isReady } = instance;
  if (program.couldNotRun || program.hasCrashed) {
    const hint =
      'Check the command. If the program needs tables or data, add --setup. If it needs a variable, export it or add it to .env.';
    return new Inconclusive('program-crashed', `the program failed (${summary})`, hint);
  }
  const noAnswer = (problem: string, hint: string): Inconclusive =>
    new Inconclusive('no-work', `the service ${problem} (${summary})`, hint);
  if (program.closed && program.pids().length > 0)
    return noAnswer(
      'put itself in the background',
      "Make it stay in the foreground, or give the command as: 'COMMAND && exec sleep infinity'",
    );
  if (program.closed)
    return noAnswer('exited without an answer to the request', 'For a job, remove --trigger.');
  const limit = formatDuration(instance.process.testbed.file.app.timeout);
  const moreTime = 'If it only needs more time, give a longer --deadline.';
  if (isReady)
    return noAnswer(`did not answer the request within ${limit}`, `Check its output. ${moreTime}`);
  const ports = listeningPorts(program.pids());
  if (ports?.length === 0)
    return noAnswer(
      `had opened no port after ${limit}`,
      `${moreTime} For a worker, remove --trigger.`,
    );
  const ownPort =
    "Each instance needs its own port. Make the program read PORT, or put '${port}' in its command.";
  if (ports === undefined)
    return noAnswer(`did not listen on the port that it was given`, `${ownPort} ${moreTime}`);
  const error = noAnswer(
    `listens on port ${ports.join(', ')}, not on the port that it was given`,
    ownPort,
  );
  return instance.process.testbed.isIsolated ? new ListensElsewhere(error, ports) : error;
}

function hintForStatus(text: string): string {
  if (/^status 40[13]/.test(text)) return "Add the credentials with --header 'NAME: VALUE'.";
  if (/^status 4(?:00|15|22)/.test(text))
    return "Add or correct --body '{…}', and let the service accept the host 127.0.0.1.";
  return 'Check the method of --trigger and its path, including any trailing slash. Create the tables and the data with --setup.';
}

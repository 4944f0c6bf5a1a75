/** Sends steps to a new process of the program, which begins with the data of the setup. */
import { listeningPorts } from '../../../base/platform/processes/connections.ts';
import { Executor } from '../../engine/executor.ts';
import type { CallerState } from '../../testbed/caller-state.ts';
import type { Testbed } from '../../testbed/testbed.ts';
import { drainMs } from '../../testbed/timing.ts';
import { action } from '../../file/actions.ts';
import { actionOf } from '../../file/spellings.ts';
import { resultText } from '../../instance/actions.ts';
import { performAside } from '../../instance/aside.ts';
import { Caller } from '../../instance/caller.ts';
import type { Instance } from '../../instance/instance.ts';
import { LockDiscovery } from '../../lock/discovery.ts';
import { type Exchange, signaturesOf } from '../../traffic/trace.ts';
import { durableWrites } from '../../traffic/transactions.ts';
import type { WrittenStep } from '../draft.ts';
import { startFailure, wrongPortMs } from '../probe.ts';
import type { NamedValue, HarResponse } from './read.ts';
import { rewind } from '../../reuse/rest.ts';

export interface StepOutcome {
  readonly response: HarResponse;
  /** Its status and the start of its body, without secrets. */
  readonly text: string;
  readonly lacksCapture: boolean;
  readonly setsNewCookie: boolean;
  readonly writes: readonly Exchange[];
  /** Those that got any request. */
  readonly channels: readonly string[];
}

/** @param values those of `vars`, by name. The captures of earlier steps take precedence. */
export type SendStep = (
  step: WrittenStep,
  values: ReadonlyMap<string, { readonly value: string }>,
) => Promise<StepOutcome>;

/** Runs steps as a new caller, from the data of the setup. @returns how they failed */
export type ReplaySteps = (
  work: (send: SendStep) => Promise<string | undefined>,
) => Promise<string | undefined>;

/** @param work `again` uses the same process @throws {Inconclusive} */
export async function withReplay<T>(
  testbed: Testbed,
  work: (send: SendStep, instance: Instance, again: ReplaySteps) => Promise<T>,
): Promise<T> {
  const scope = await new LockDiscovery(testbed.store).initialScope(testbed.live);
  const executor = new Executor(testbed, { scope, profile: undefined }, 'replay');
  return executor.run(['A'], async () => {
    const instance = await executor.start('A', { untriggered: true });
    await untilListening(executor, instance);
    const { restore } = testbed.prepared;
    const again: ReplaySteps = async (steps) =>
      (await rewind(instance, executor, restore))
        ? steps(sender(testbed, instance))
        : 'the data could not be restored';
    return work(sender(testbed, instance), instance, again);
  });
}

async function untilListening(executor: Executor, instance: Instance): Promise<void> {
  const { program } = instance;
  let silentMs = performance.now();
  const isSettled = (): boolean => {
    if (listeningPorts(program.pids())?.[0] === undefined) silentMs = performance.now();
    return instance.isReady || program.closed || performance.now() - silentMs > wrongPortMs;
  };
  await executor.waitFor(isSettled, undefined, 100);
  if (!instance.isReady) throw startFailure(instance);
}

function sender(testbed: Testbed, instance: Instance): SendStep {
  let state: CallerState = { variables: new Map() };
  const cookieNames = (): readonly string[] =>
    state.cookies?.cookies.flatMap(({ key = '', value }) => (value ? key : [])) ?? [];
  return async (step, values) => {
    const given = [...values].map(
      ([name, { value }]) => [`vars.${name}`, { text: value, isJson: false }] as const,
    );
    const variables = new Map([...given, ...state.variables]);
    const caller = new Caller({ ...state, variables }, testbed.secrets);
    const steps = [action.parse({ ...step, ...actionOf(step.http) })];
    const { result, exchanges } = await performAside(instance, caller, steps, drainMs);
    const known = cookieNames();
    state = caller.state;
    const { status = 0, headers = {}, body = '' } = result.response ?? {};
    const own = signaturesOf(instance.valve.trace.exchanges, ({ repetition }) => repetition > 1);
    return {
      response: {
        status,
        body,
        type: headers['content-type'] ?? '',
        headers: Object.entries(headers).flatMap(([name, value = []]) =>
          [value].flat().map((one): NamedValue => [name, one]),
        ),
      },
      text: resultText(result, testbed.redact),
      lacksCapture: result.uncaptured !== undefined,
      setsNewCookie: cookieNames().some((name) => !known.includes(name)),
      writes: [...durableWrites(exchanges).keys()].filter(
        ({ signature, request }) => request.transactional !== true && !own.includes(signature),
      ),
      channels: exchanges.map(({ channel }) => channel),
    };
  };
}

/** The callers of A and B in one run, and what they do before and after the race. */
import { unobservedNames } from '../file/dependencies.ts';
import type { InstanceName } from '../../chaos/model/app-report.ts';
import type { CallerState, LoggedInCallers } from '../testbed/caller-state.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { drainMs, idleMs } from '../testbed/timing.ts';
import { actionText, varsOf } from '../file/actions.ts';
import { resultText } from '../instance/actions.ts';
import { performAside, type Aside } from '../instance/aside.ts';
import { Caller, initialState, type StepsResult } from '../instance/caller.ts';
import type { Instance } from '../instance/instance.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import { durableWrites } from '../traffic/transactions.ts';

export class Callers {
  readonly #testbed: Testbed;
  /** How each begins the race. */
  readonly #states = new Map<InstanceName, CallerState>();
  readonly #active = new Map<InstanceName, Caller>();

  constructor(testbed: Testbed) {
    this.#testbed = testbed;
  }

  /** Whether `before` is still to be performed after a reset of the servers. */
  get needLogin(): boolean {
    const { file, prepared } = this.#testbed;
    return file.app.before !== undefined && prepared.callers === undefined;
  }

  /** Whether a caller must log in to each process that it uses. */
  get areLocal(): boolean {
    return this.#testbed.logins?.isLocal === true && this.#testbed.file.app.replicas > 1;
  }

  get loggedIn(): LoggedInCallers {
    return new Map([...this.#states].map(([name, state]) => [this.#keyOf(name), state]));
  }

  /** Two requests of one caller do not see each other's cookies and captures, as in a double click. */
  of(name: InstanceName): Caller {
    const caller = this.#active.get(name) ?? this.copyOf(name);
    this.#active.set(name, caller);
    return caller;
  }

  /** The caller as it begins the race. */
  copyOf(name: InstanceName): Caller {
    const { prepared, secrets } = this.#testbed;
    const state = this.#states.get(name) ?? prepared.callers?.get(this.#keyOf(name));
    return new Caller(state ?? this.#initialState(name), secrets);
  }

  /**
   * Every run performs `before` equally often, whichever processes it has, so that all begin with the same data.
   * @throws {Inconclusive}
   */
  async logIn(hostOf: (name: InstanceName) => Instance, quietMs?: number): Promise<void> {
    const isOne = this.#keyOf('A') === this.#keyOf('B');
    await this.logInAgain('A', hostOf('A'), quietMs);
    if (!isOne || this.areLocal) await this.logInAgain('B', hostOf('B'), quietMs);
    if (!isOne || (this.areLocal && hostOf('A') !== hostOf('B'))) return;
    const latest = this.#states.get('B') ?? this.#states.get('A');
    if (latest !== undefined) this.#states.set('A', latest).set('B', latest);
  }

  /** @throws {Inconclusive} */
  async logInAgain(name: InstanceName, host: Instance, quietMs?: number): Promise<void> {
    const { file, secrets } = this.#testbed;
    const { before = [], companions } = file.app;
    const kept = host.process.callers.get(this.#keyOf(name));
    this.#active.delete(name);
    if (kept !== undefined) {
      this.#states.set(name, kept);
      return;
    }
    const caller = new Caller(this.#initialState(name), secrets);
    const waitMs = quietMs ?? (companions ? idleMs : drainMs);
    const { result, exchanges } = await performAside(host, caller, before, waitMs);
    if (!result.ok) throw this.#loginFailure(name, result, host);
    this.#states.set(name, caller.state);
    const isLasting =
      this.#testbed.logins?.isUsedUp !== true && unobservedNames(file.dependencies).length === 0;
    if (isLasting && durableWrites(exchanges).size === 0)
      host.process.callers.set(this.#keyOf(name), caller.state);
  }

  /** Each caller sends `after` to the process that served it. @throws {Inconclusive} */
  async sendAfter(instances: readonly Instance[]): Promise<void> {
    const { after } = this.#testbed.file.app;
    for (const name of after === undefined ? [] : (['A', 'B'] as const)) {
      const host = instances.find(({ triggers }) => triggers.has(name));
      if (host === undefined || host.program.ended !== undefined) continue;
      const asides: Aside[] = [];
      for (const step of after ?? [])
        asides.push(await performAside(host, this.of(name), [step], 0));
      host.afters.set(name, asides);
    }
  }

  #keyOf(name: InstanceName): string {
    return JSON.stringify(varsOf(this.#testbed.file.app, name));
  }

  #initialState(name: InstanceName): CallerState {
    const { file, variables } = this.#testbed;
    return initialState(varsOf(file.app, name), { ...variables, instance: name });
  }

  #loginFailure(name: InstanceName, result: StepsResult, { program }: Instance): Inconclusive {
    const { file, redact } = this.#testbed;
    const step = file.app.before?.[result.index];
    const whose = name === 'B' && file.app.b?.vars !== undefined ? ' for the second caller' : '';
    return new Inconclusive(
      'setup-failed',
      `before step ${result.index + 1} (${step ? actionText(step) : ''}) failed${whose} with ${resultText(result, redact)} (${program.summary})`,
      name === 'B' && this.areLocal && whose === ''
        ? 'The sessions seem to be in memory, so "before" ran in each process. If it cannot run twice, set "replicas: 1".'
        : result.uncaptured === undefined
          ? 'Correct that step, and create the account of each caller in "prepare".'
          : 'Correct "capture". If the response is not the expected one, an earlier step, such as the login, was refused.',
    );
  }
}

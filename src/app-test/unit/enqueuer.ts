/**
 * One run of the command that enqueues a task. It starts early, and proxies hold its first request
 * until its turn, so that its start-up does not use up the lease of the other instance.
 */
import type { Socket } from 'node:net';
import { deferred } from '../../base/domain/deferred.ts';
import type { InstanceName } from '../../chaos/model/app-report.ts';
import { expectedError } from '../../base/domain/errors.ts';
import type { RequestValve } from '../../chaos/proxy/wire.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import { taskNumbers, type Enqueueing } from '../file/enqueue.ts';
import type { Variables } from '../file/templates.ts';
import { runCommand, type CommandResult } from '../instance/actions.ts';
import { withStepProxies } from '../instance/step-proxies.ts';
import type { Proxies } from '../network/routes.ts';
import type { Testbed } from '../testbed/testbed.ts';

export class Enqueuer {
  /** A proxy has held a request of the command, so it cannot enqueue before its turn. */
  wasHeld = false;
  readonly #testbed: Testbed;
  readonly #enqueueing: Enqueueing;
  readonly #name: InstanceName;
  readonly #turn = deferred<boolean>();
  readonly #waiting = deferred<undefined>();
  readonly #stop = new AbortController();
  readonly #heldConnections: Socket[] = [];
  #early: Promise<CommandResult | undefined> | undefined;
  #hasEndedEarly = false;

  constructor(testbed: Testbed, enqueueing: Enqueueing, name: InstanceName) {
    this.#testbed = testbed;
    this.#enqueueing = enqueueing;
    this.#name = name;
  }

  /** @returns a promise that resolves when the command waits for its turn, or has ended */
  startEarly(): Promise<undefined> {
    this.#early ??= this.#runBehindProxies().finally(() => {
      this.#hasEndedEarly = true;
      this.#waiting.resolve(undefined);
    });
    this.#early.catch(expectedError);
    return this.#waiting.promise;
  }

  /** Resolves when the command has exited. @throws {Inconclusive} */
  async run(): Promise<void> {
    const hasGivenUp =
      this.wasHeld && (this.#hasEndedEarly || this.#heldConnections.some((one) => !one.readable));
    if (hasGivenUp) await this.stop();
    this.#turn.resolve(true);
    const early = hasGivenUp ? undefined : await this.#early;
    const { exitCode, summary } = early ?? (await this.#runWith(this.#testbed, {}));
    if (exitCode === 0) return;
    throw new Inconclusive(
      'setup-failed',
      `the command that enqueues the task of ${this.#name} failed: ${summary}`,
      'Correct app.enqueue. It runs once for each instance, so it must be repeatable. ${task} is 1 for A, and 2 for B.',
    );
  }

  /** Kills a command that has started early. Its held requests are dropped. */
  async stop(): Promise<void> {
    this.#turn.resolve(false);
    this.#stop.abort();
    await this.#early;
  }

  #runWith(testbed: Testbed, addresses: Variables, proxies?: Proxies): Promise<CommandResult> {
    const variables = { ...testbed.variables, ...addresses, task: taskNumbers[this.#name] };
    const command = this.#enqueueing.commands[this.#name];
    return runCommand(testbed, command, {
      variables,
      proxies,
      timeoutMs: testbed.file.app.timeout,
    });
  }

  /** @returns undefined if it was stopped */
  async #runBehindProxies(): Promise<CommandResult | undefined> {
    const signal = AbortSignal.any([this.#testbed.signal, this.#stop.signal]);
    try {
      return await withStepProxies(
        this.#testbed,
        (channel, { data }) => data && this.#valve(channel),
        (testbed, addresses, proxies) => this.#runWith({ ...testbed, signal }, addresses, proxies),
      );
    } catch (error) {
      if (!this.#stop.signal.aborted) throw error;
      return undefined;
    }
  }

  #valve(channel: string): RequestValve {
    return {
      admit: async (request, { connection } = {}) => {
        if (request.effect !== 'control') {
          this.wasHeld = true;
          if (connection !== undefined) this.#heldConnections.push(connection);
          this.#waiting.resolve(undefined);
          if (!(await this.#turn.promise)) return undefined;
          this.#testbed.namedRecords.add(channel, request);
        }
        return () => Promise.resolve(undefined);
      },
      // The command then fails, and `run` reports that.
      undecodable: () => undefined,
    };
  }
}

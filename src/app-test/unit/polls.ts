/** Keeps workers from taking a task. Their requests for one wait in the proxy. */
import { untilTrue } from '../../base/platform/until-true.ts';
import type { Instance } from '../instance/instance.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { lateTimerMs, lockPollMs, reactionMs, pollStepMs } from '../testbed/timing.ts';
import { connectionOf, signatureFor, type Exchange, type SentRequest } from '../traffic/trace.ts';

export type IsPoll = (sent: SentRequest) => boolean;

export class Polls {
  readonly #testbed: Testbed;
  readonly #isPollOf = new Map<Instance, IsPoll>();
  /** A blocking read that was sent before this time may have been ended by fencepost. */
  #unblockedMs = 0;
  #unblocking = 0;

  constructor(testbed: Testbed) {
    this.#testbed = testbed;
  }

  /** @param mustWait is asked for each poll, unless that would hold up an open transaction */
  control(instance: Instance, isPoll: IsPoll, mustWait: (poll: SentRequest) => boolean): void {
    const { valve } = instance;
    const inTransaction = new Set<string>();
    this.#isPollOf.set(instance, isPoll);
    valve.deferrals.rule = (channel, request) => {
      const sent = { channel, request, signature: signatureFor(channel, request) };
      return isPoll(sent) && !inTransaction.has(connectionOf(sent)) && mustWait(sent);
    };
    valve.on('replied', (exchange) => {
      const { channel, request, reply, sentMs = 0 } = exchange;
      this.#testbed.namedRecords.add(channel, request);
      if (reply?.uncommitted !== true) inTransaction.delete(connectionOf(exchange));
      else if (request.sql?.control === undefined && request.setup !== true)
        inTransaction.add(connectionOf(exchange));
      const mayBeUnblocked = this.#unblocking > 0 || sentMs < this.#unblockedMs;
      if (request.blocking === true && reply?.isEmpty === true && mayBeUnblocked)
        valve.deferrals.recalled.add(request);
    });
  }

  /**
   * Waits until the servers have no poll of these instances, whose further polls must already wait.
   * A blocking read returns to its proxy, so its worker notices nothing. On the user's server, it may have to time out.
   * @returns false if a poll remains
   */
  recall(instances: readonly Instance[]): Promise<boolean> {
    const { services, signal } = this.#testbed;
    const sentNow = (): readonly Exchange[] => instances.flatMap((one) => this.#sentBy(one));
    const isOver = async (): Promise<boolean> => {
      const sent = sentNow();
      const blocked = sent.filter(({ request }) => request.blocking === true);
      for (const channel of new Set(blocked.map((one) => one.channel)))
        await this.#unblock(channel, instances);
      return sent.length === 0;
    };
    const isShared = sentNow().some(({ channel }) => services.get(channel)?.sharedQueue);
    return isShared
      ? untilTrue(isOver, lateTimerMs, signal, lockPollMs)
      : untilTrue(isOver, reactionMs, signal, pollStepMs);
  }

  #sentBy(instance: Instance): readonly Exchange[] {
    const isPoll = this.#isPollOf.get(instance);
    return [...instance.valve.trace.inFlight].filter((one) => isPoll?.(one));
  }

  async #unblock(channel: string, instances: readonly Instance[]): Promise<void> {
    const { services, temporary } = this.#testbed;
    const service = services.get(channel);
    const proxies = instances.flatMap(({ process }) => process.proxies);
    this.#unblocking += 1;
    try {
      if (service !== undefined && temporary.includes(service)) await service.data?.unblock?.();
      else
        await service?.sharedQueue?.unblock(
          proxies.flatMap((one) => one.upstreamAddresses?.() ?? []),
        );
    } finally {
      this.#unblockedMs = performance.now();
      this.#unblocking -= 1;
    }
  }
}

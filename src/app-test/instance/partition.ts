/** A network partition between an instance and its servers. As with TCP, traffic waits until it heals. */
export class Partition {
  /** The requests that had to wait, including keepalives. */
  heldRequests = 0;
  delaysIncoming = false;
  #channels: readonly string[] = [];
  readonly #waiting: (() => void)[] = [];

  begin(channels: readonly string[]): void {
    this.#channels = channels;
  }

  /** Delays only what the servers send, and heals at the instance's next request. */
  delayIncoming(channels: readonly string[]): void {
    this.#channels = channels;
    this.delaysIncoming = true;
  }

  heal(): void {
    this.#channels = [];
    this.delaysIncoming = false;
    for (const resume of this.#waiting.splice(0)) resume();
  }

  async holdRequest(channel: string): Promise<void> {
    if (this.delaysIncoming) this.heal();
    if (this.#channels.includes(channel)) this.heldRequests += 1;
    await this.untilReachable(channel);
  }

  async untilReachable(channel: string): Promise<void> {
    if (this.#channels.includes(channel))
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
  }
}

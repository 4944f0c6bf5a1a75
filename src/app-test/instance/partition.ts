/** A network partition between an instance and its servers. As with TCP, traffic waits until it heals. */
export class Partition {
  /** The requests that had to wait, including keepalives. */
  heldRequests = 0;
  #channels: readonly string[] = [];
  readonly #waiting: (() => void)[] = [];

  begin(channels: readonly string[]): void {
    this.#channels = channels;
  }

  heal(): void {
    this.#channels = [];
    for (const resume of this.#waiting.splice(0)) resume();
  }

  async holdRequest(channel: string): Promise<void> {
    if (this.#channels.includes(channel)) this.heldRequests += 1;
    await this.untilReachable(channel);
  }

  async untilReachable(channel: string): Promise<void> {
    if (this.#channels.includes(channel))
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
  }
}

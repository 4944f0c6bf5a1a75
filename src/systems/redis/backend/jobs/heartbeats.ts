/** Follows the workers until each has reported its running jobs once more. */
import type { Text } from '../../../../base/domain/text.ts';
import { textToBuffer } from '../../../../base/platform/text-buffer.ts';
import { asText } from '../../client/replies.ts';
import type { JobWorkers } from '../../conventions/jobs/declaration.ts';
import type { JobReader } from './job-reader.ts';

export class Heartbeats {
  readonly #workers: JobWorkers;
  /** The last heartbeat of each worker that has not reported since. Undefined before the first poll. */
  #awaited: Map<Text, Text> | undefined;

  constructor(workers: JobWorkers) {
    this.#workers = workers;
  }

  /** A worker that has yet to report. */
  get silent(): Text | undefined {
    return this.#awaited?.keys().next().value;
  }

  /** @throws {TargetError | PermissionError} if the workers cannot be read */
  async poll(reader: JobReader): Promise<void> {
    const beats = await this.#read(reader);
    // A worker that shuts down hands its jobs to the others, which then have to report again.
    if (this.#awaited === undefined || [...this.#awaited.keys()].some((one) => !beats.has(one))) {
      this.#awaited = beats;
      return;
    }
    for (const [worker, beat] of beats)
      if (this.#awaited.get(worker) !== beat) this.#awaited.delete(worker);
  }

  /** The record of a worker expires a minute after it has died. Its name stays in the set. */
  async #read(reader: JobReader): Promise<Map<Text, Text>> {
    const { set, keyOf, heartbeatField } = this.#workers;
    const names = await reader.members(set);
    const replies = await reader.sendAll(
      names.map((name) => ['HGET', textToBuffer(keyOf(name)), heartbeatField]),
    );
    return new Map(
      names.flatMap((name, at) => {
        const reply = replies[at];
        if (reply instanceof Error) throw reply;
        return reply === null ? [] : [[name, asText(reply, 'HGET')] as const];
      }),
    );
  }
}

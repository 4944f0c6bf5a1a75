/**
 * Gives each instance exactly one task. The queue has tasks only while it is reserved for an
 * instance. The next instance gets those that were left or, if there were none, a copy of the first.
 */
import { maskName } from '../../proxy/mask.ts';
import type { SavedKey, SaveKeys } from '../../services/server-data.ts';
import type { TaskCycle } from '../instance/cycle.ts';
import type { Instance } from '../instance/instance.ts';
import type { Testbed } from '../testbed/testbed.ts';

export class TaskSupply {
  readonly #cycle: TaskCycle;
  readonly #save: SaveKeys;
  /** The keys of the queue when the run began. */
  readonly #initial: readonly SavedKey[];
  readonly #served = new Set<Instance>();
  /** The source as the next instance will find it. */
  #source: SavedKey | undefined;
  #isFilled = true;
  #reservedFor: Instance | undefined;
  /** A request of that instance is on its way. Another of its threads would take a second task. */
  #isAsking = false;

  private constructor(cycle: TaskCycle, save: SaveKeys, initial: readonly SavedKey[]) {
    this.#cycle = cycle;
    this.#save = save;
    this.#initial = initial;
    this.#source = this.#sourceIn(initial);
  }

  static async open({ services }: Testbed, cycle: TaskCycle): Promise<TaskSupply> {
    const save = services.get(cycle.channel)?.data?.saveKeys ?? (() => Promise.resolve([]));
    const names = [maskName(cycle.source.name), ...cycle.keys];
    const prefixes = new Set(names.map((name) => name.replace(/[*\\].*/, '')));
    const found = await save([...prefixes], 'prefix');
    const initial = found.filter(({ name }) => names.includes(maskName(name)));
    return new TaskSupply(cycle, save, initial);
  }

  get isReserved(): boolean {
    return this.#reservedFor !== undefined && !this.#reservedFor.program.closed;
  }

  isFor(instance: Instance): boolean {
    return this.#reservedFor === instance;
  }

  hasServed(instance: Instance): boolean {
    return this.#served.has(instance);
  }

  /** @returns whether the instance may send one request for a task now */
  reserve(instance: Instance): boolean {
    if (this.isReserved && (!this.isFor(instance) || this.#isAsking)) return false;
    this.#reservedFor = instance;
    this.#isAsking = true;
    return true;
  }

  /** Call it before that request is forwarded. */
  async fill(): Promise<void> {
    if (this.#isFilled) return;
    this.#isFilled = true;
    for (const key of this.#initial)
      await (key.record === this.#source?.record ? this.#source : key).restore();
  }

  /** Call it when that request has been answered. If it took a task, the queue is emptied. */
  async noteReply(): Promise<void> {
    const left = this.#sourceIn(await this.#save([this.#cycle.source.name], 'exact'));
    const hasTaken = (left?.rows.length ?? 0) < (this.#source?.rows.length ?? 0);
    if (hasTaken && this.#reservedFor !== undefined) {
      await left?.remove();
      this.#served.add(this.#reservedFor);
      this.#source = left ?? this.#source;
      this.#isFilled = false;
      this.#reservedFor = undefined;
    }
    this.#isAsking = false;
  }

  #sourceIn(keys: readonly SavedKey[]): SavedKey | undefined {
    return keys.find(({ record }) => record === this.#cycle.source.record);
  }
}

/** Finds the requests with which a worker takes a task, and where the task waits, by what they change. */
import { maskName } from '../../chaos/proxy/mask.ts';
import type { Instance } from '../instance/instance.ts';
import { isDataWrite, namesOf, signaturesOf, type Exchange } from '../traffic/trace.ts';
import { effectOf, isTransactionControl } from '../traffic/transactions.ts';
import { isLater, rowMark, type BacklogLayout, type QueueState } from '../testbed/backlog.ts';
import { lateTimerMs } from '../testbed/timing.ts';
import { changesBetween, differingColumns, rowIn, type QueueChange } from './queue-changes.ts';

export interface QueueStudy {
  readonly instance: Instance;
  readonly take: Take;
  /** What the servers held before the first request of the work, and after the last. */
  readonly taken: QueueState;
  readonly done: QueueState;
  /** When the worker could ask for the task. */
  readonly openedMs: number;
  readonly holdsEnqueue: boolean;
}

function generatedIds(text: string): readonly string[] {
  const words = text.match(/[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|[a-z\d]{16,}/gi) ?? [];
  return words.filter((word) => /\d/.test(word) && /[a-z]/i.test(word));
}

export class Take {
  /** The requests of the worker before the task was enqueued. */
  readonly idle: readonly Exchange[];
  readonly states: Readonly<Record<'prepared' | 'idle' | 'queued', QueueState>>;
  readonly enqueued: readonly QueueChange[];
  /** What the command changed, and an idle worker asks for. */
  readonly sources: readonly QueueChange[];
  /** The requests from then until the first one of the work. */
  readonly requests: Exchange[] = [];
  readonly #idleSignatures: ReadonlySet<string>;
  readonly #idleNames: ReadonlySet<string>;
  readonly #taskIds: readonly string[];
  /** A task of the study is due before this time. */
  readonly #dueEpochMs = Date.now() + lateTimerMs;

  constructor(idle: readonly Exchange[], states: Take['states']) {
    this.idle = idle;
    this.states = states;
    this.#idleSignatures = new Set(signaturesOf(idle, () => true));
    this.#idleNames = new Set(idle.flatMap(({ request }) => namesOf(request)));
    this.enqueued = changesBetween(states.idle, states.queued);
    const named = this.enqueued.filter(({ object }) => this.#idleNames.has(object));
    const built = this.enqueued.filter((change) => idle.some((one) => mayBuild(one, change)));
    this.sources = named.length > 0 ? named : built;
    const inKeys = this.enqueued.filter(({ isKey }) => isKey);
    this.#taskIds = generatedIds(JSON.stringify(inKeys.map((one) => [one.table?.name, one.added])));
  }

  /** Beside its list of tasks, a queue may have a counter or a signal. */
  get sourceName(): string {
    const isList = ({ object }: QueueChange): boolean =>
      this.states.queued.collections.some(
        ({ name, score }) => maskName(name) === object && score === undefined,
      );
    return (this.sources.find(isList) ?? this.sources[0])?.object ?? '';
  }

  isIdle({ signature }: Exchange): boolean {
    return this.#idleSignatures.has(signature);
  }

  isNamedAfterTask(record: string): boolean {
    return this.#taskIds.some((id) => record.includes(id));
  }

  /** Whether a request names the place where the task waits. */
  addressesSource(exchange: Exchange): boolean {
    const names = namesOf(exchange.request);
    return (
      this.sources.some(({ object }) => names.includes(object)) || this.#buildsSource(exchange)
    );
  }

  /** A take changes only the server on which its task waits. */
  isBesideSource({ table }: QueueChange): boolean {
    return this.sources.some((source) => source.table?.channel === table?.channel);
  }

  #buildsSource(exchange: Exchange): boolean {
    return this.sources.some((one) => !this.#idleNames.has(one.object) && mayBuild(exchange, one));
  }

  /** The requests of an idle worker that ask for a task. */
  get polls(): readonly Exchange[] {
    const repeated = signaturesOf(this.idle, (one) => one.repetition > 1 || one.request.blocking);
    const taking = signaturesOf(this.requests, () => true);
    return this.idle.filter(
      (one) => this.addressesSource(one) && [...repeated, ...taking].includes(one.signature),
    );
  }

  /** @returns false if the request belongs to the work instead */
  add(exchange: Exchange): boolean {
    const { request } = exchange;
    const isNeutral = request.setup === true || request.usesNoData === true;
    const hasWritten = this.requests.some(
      (one) => this.addressesSource(one) && isDataWrite(one) && effectOf(one) !== 'wrote-nothing',
    );
    const { records = [], tokens = [] } = request;
    const notesTask =
      records.some((record) => this.isNamedAfterTask(record)) ||
      (tokens.some((token) => this.isNamedAfterTask(token)) &&
        namesOf(request).some((name) => this.#idleNames.has(name)));
    const isOwn =
      isNeutral ||
      isTransactionControl(exchange) ||
      this.isIdle(exchange) ||
      notesTask ||
      (!hasWritten && this.addressesSource(exchange));
    if (isOwn) this.requests.push(exchange);
    return isOwn;
  }

  /** The masked keys that the take has changed or named. */
  keysAfter(taken: QueueState): ReadonlySet<string> {
    const changes = [...this.sources, ...changesBetween(this.states.queued, taken)];
    const named = this.requests
      .filter((one) => one.request.sql === undefined)
      .filter((one) => this.addressesSource(one) || !this.isIdle(one))
      .flatMap(({ request }) => namesOf(request));
    return new Set([...changes.flatMap(({ isKey, object }) => (isKey ? object : [])), ...named]);
  }

  /** @param done shows the state of a task whose take changes nothing, as `FOR UPDATE` does */
  layoutAfter(taken: QueueState, done?: QueueState): BacklogLayout {
    const { queued } = this.states;
    const changes = [
      ...changesBetween(queued, taken),
      ...(done ? changesBetween(queued, done) : []),
    ];
    const tables = this.sources.flatMap(({ table, isKey, object, added: [row = {}] }) => {
      if (isKey || table === undefined) return [];
      const change = changes.find((one) => one.object === object);
      // A follow-up task adds a row, so that only the task's own row shows what has changed.
      const own = change?.columns ?? (change && differingColumns(row, rowIn(done, table, row)));
      const stateColumns = own ?? Object.keys(row);
      const dueColumns = Object.keys(row).filter((one) => !isLater(row[one], this.#dueEpochMs));
      const undated = [taken, done].flatMap((state) => {
        const later = rowIn(state, table, row);
        const isMoved = differingColumns(row, later).some((one) => stateColumns.includes(one));
        return later && isMoved ? rowMark(table.name, stateColumns, later) : [];
      });
      return [[table.name, { stateColumns, dueColumns, undated }] as const];
    });
    // A script with many keys, such as a clean-up, also names those of the failed tasks.
    const recurring = this.idle
      .filter(({ request, repetition }) => repetition > 1 && namesOf(request).length <= 2)
      .filter(({ request }) => request.sql === undefined)
      .flatMap(({ request }) => namesOf(request));
    const builders = this.polls.filter((one) => this.#buildsSource(one));
    const words = new Set(builders.flatMap(({ request }) => request.tokens ?? []));
    return {
      polledKeys: new Set([...this.keysAfter(taken), ...recurring]),
      keyEndings: [...words].filter((word) => /^[a-z]/i.test(word) && word.length > 2),
      tables: new Map(tables),
    };
  }
}

/** A script may get only the prefix of its keys, and a stored function names no table. */
function mayBuild({ channel, request }: Exchange, { table, isKey, object }: QueueChange): boolean {
  if (channel !== table?.channel || request.setup === true) return false;
  if (!isKey) return request.access?.opaque === true;
  const names = namesOf(request);
  const isPrefix = (name: string): boolean => object.startsWith(name);
  return request.condition === 'hidden' && (names.length === 0 || names.some(isPrefix));
}

/** The live screen of `watch`: key handling and redraw timing. */
import { countWord } from '../../../base/domain/amount.ts';
import type { Backend } from '../../../locks/backend.ts';
import { printable } from '../../../base/platform/terminal/escape.ts';
import {
  arranged,
  isSame,
  LiveLocks,
  sortOrders,
  type LiveLock,
  type LiveRow,
  type SortOrder,
} from '../../live-view/live-locks.ts';
import { liveFrame, lockLines } from '../../live-view/live-frame.ts';
import { gatherEvidence } from '../../live-view/live-evidence.ts';
import { pollingSentence } from '../../watch/change-words.ts';
import type { Watched } from '../../watch/watch-locks.ts';
import { maxSightings, Sightings } from '../../sightings/sightings.ts';
import { openFullScreen, type FullScreen, type Key } from '../../../cli/full-screen.ts';
import { paintFor } from '../../../cli/output.ts';
import type { Paint } from '../../../base/platform/terminal/paint.ts';
import { sampleLines, type SampledRecord } from '../../reports/requests.ts';
import type { Memory } from '../../watch/observation.ts';
import { writeNotes } from '../common/fitted-output.ts';
import { sampledRecords } from './sampled.ts';
import { releaseOne, showOne } from './one.ts';
import type { ViewPlace, WatchView } from './view.ts';

/** Minimum and maximum interval between frames. */
const framesMs = { min: 250, max: 1000 } as const;

/** Sorting uses at most 1/sortShare of the time. */
const sortShare = 10;
/** The search for waiters sends about three requests a second for each lock. */
const maxSearched = 1000;

export async function screenView(place: ViewPlace): Promise<WatchView> {
  return new ScreenView(place, await paintFor(place.io));
}

class ScreenView implements WatchView {
  readonly #place: ViewPlace;
  readonly #paint: Paint;
  readonly #live: LiveLocks;
  readonly #sightings: Sightings;
  readonly #screen: FullScreen;
  readonly #ticker: NodeJS.Timeout;
  readonly #troubles = new Map<number, string>();
  readonly #limited = new Set<number>();
  readonly #sampled = new Map<number, readonly SampledRecord[]>();
  readonly #polled = new Map<Backend, string>();
  #locks: readonly LiveRow[] = [];
  #arranged = { settings: '', nextMs: 0 };
  readonly #ended = new AbortController();
  #selected: LiveLock | undefined;
  #from = 0;
  #order: SortOrder = 'attention';
  #filter = '';
  #hasMoved = false;
  #typing = false;
  #help = false;
  #busy = false;
  #drawnMs = 0;
  #soon: NodeJS.Timeout | undefined;

  constructor(place: ViewPlace, paint: Paint) {
    this.#place = place;
    this.#paint = paint;
    this.#sightings = new Sightings(place.io.env);
    this.#live = new LiveLocks(place.backends.length, this.#sightings);
    this.#screen = openFullScreen(place.io, {
      key: (key) => {
        this.#press(key);
      },
      redraw: () => {
        setImmediate(() => {
          this.#draw();
        });
      },
    });
    this.#ticker = setInterval(() => {
      this.#draw();
    }, framesMs.max);
    for (const [target, backend] of place.backends.entries()) {
      gatherEvidence(backend, () => this.#searched(target), this.#ended.signal).catch(
        (error: unknown) => {
          if (!this.#ended.signal.aborted) this.#fail(error);
        },
      );
    }
  }

  /** The locks on the screen come first. */
  #searched(target: number): readonly LiveLock[] {
    const visible = new Set(this.#page().map(({ key }) => key));
    return [...this.#live.all()]
      .filter((lock) => lock.target === target && lock.track.snapshot.state !== 'free')
      .sort((a, b) => Number(visible.has(b.key)) - Number(visible.has(a.key)))
      .slice(0, Math.min(maxSearched, Math.ceil((this.#place.options.rate ?? Infinity) / 3)));
  }

  restMs(backend: Backend, key: string): number {
    return this.#live.restMs(this.#place.backends.indexOf(backend), key);
  }

  #fail(error: unknown): void {
    this.#place.io.err(`fencepost: ${printable(String(error))}\n`);
    this.#place.stop();
  }

  take({ backend, look: { tracking }, changes, memory }: Watched): Promise<void> {
    if (tracking?.problem !== undefined) {
      this.#polled.set(backend, pollingSentence(tracking.problem, this.#place.options.every));
    } else if (tracking !== undefined) this.#polled.delete(backend);
    const target = this.#place.backends.indexOf(backend);
    this.#live.take(target, memory, changes);
    if (memory.begun && !this.#sampled.has(target)) this.#takeSample(target, memory);
    const waitMs = this.#drawnMs + framesMs.min - performance.now();
    this.#soon ??= setTimeout(
      () => {
        this.#draw();
      },
      Math.max(0, waitMs),
    );
    return Promise.resolve();
  }

  /** The sample is about the grants of the first listing. */
  #takeSample(target: number, memory: Memory): void {
    const { sampled } = this.#place;
    for (const lock of this.#live.all())
      if (lock.target === target)
        lock.evidence.requests = sampled.listed(lock.track.snapshot, target).requests;
    this.#sampled.set(target, sampledRecords(sampled, target, memory));
  }

  /** The table has only the records that are recognized as locks. */
  #sampleNotes(): readonly string[] {
    const { sampled, backends } = this.#place;
    const names = backends.flatMap((_, target) =>
      this.#sampled.has(target) ? sampled.unlisted(target).map(({ name }) => name) : [],
    );
    return names.length === 0 ? [] : [`also wanted: ${names.join(', ')}`];
  }

  trouble(backend: Backend, reason: string | undefined): void {
    const at = this.#place.backends.indexOf(backend);
    if (reason === undefined) this.#troubles.delete(at);
    else this.#troubles.set(at, reason);
    this.#draw();
  }

  limited(backend: Backend): void {
    this.#limited.add(this.#place.backends.indexOf(backend));
  }

  *visible(backend: Backend): Iterable<string> {
    const target = this.#place.backends.indexOf(backend);
    for (const lock of this.#page()) if (lock.target === target) yield lock.key;
  }

  end(): Promise<void> {
    this.#ended.abort();
    clearInterval(this.#ticker);
    clearTimeout(this.#soon);
    this.#screen.close();
    for (const [{ display }, text] of this.#polled)
      this.#place.io.err(`${display}: ${printable(text)}\n`);
    const { sampledMs } = this.#place.sampled;
    if (sampledMs !== undefined)
      writeNotes(sampleLines([...this.#sampled.values()].flat(), sampledMs), this.#place.io);
    // The age of a lock without a deadline is recalled only from the time of our last read.
    const endless = this.#locks.filter(({ lock }) => lock.lease.kind === 'never');
    for (const { lock } of endless.slice(0, maxSightings)) this.#sightings.note(lock);
    return this.#sightings.save();
  }

  #page(): readonly LiveLock[] {
    return this.#locks.slice(this.#from, this.#from + this.#lines());
  }

  /** Returns the number of locks that fit on the screen. */
  #lines(): number {
    return lockLines(this.#screen.size().rows, this.#live.events.length);
  }

  #draw(): void {
    clearTimeout(this.#soon);
    this.#soon = undefined;
    if (this.#busy) return;
    this.#drawnMs = performance.now();
    this.#arrange();
    const { columns, rows } = this.#screen.size();
    const { names, options } = this.#place;
    const lines = liveFrame({
      columns,
      rows,
      paint: this.#paint,
      targets: names,
      troubles: this.#troubles,
      notes: [
        ...(this.#limited.size === 0
          ? []
          : [`watching only ${countWord(options.limit)} locks (--limit)`]),
        ...(this.#polled.size === 0 ? [] : ['polling only']),
        ...this.#sampleNotes(),
      ],
      locks: this.#locks,
      total: this.#live.begun ? this.#live.count : undefined,
      events: this.#live.events,
      order: this.#order,
      filter: this.#filter,
      typing: this.#typing,
      help: this.#help,
      selected: this.#selected,
      from: this.#from,
      nowMs: this.#drawnMs,
    });
    this.#screen.draw(lines);
  }

  /** Sorts the locks. The selection follows its lock while that is listed. */
  #arrange(): void {
    const [order, filter, nowMs] = [this.#order, this.#filter, this.#drawnMs];
    const settings = `${order} ${filter} ${this.#live.begun}`;
    if (settings !== this.#arranged.settings || nowMs >= this.#arranged.nextMs) {
      this.#locks = arranged(this.#live.all(), { order, filter, nowMs });
      this.#arranged = { settings, nextMs: nowMs + sortShare * (performance.now() - nowMs) };
    }
    // Until the user selects a lock, the screen stays at the top, where a suspect appears.
    const at = this.#hasMoved ? this.#locks.findIndex((lock) => isSame(this.#selected, lock)) : -1;
    this.#select(at === -1 ? 0 : at, at === -1);
  }

  /** `quiet` marks an automatic selection, which scrolls to the top. */
  #select(at: number, quiet = false): void {
    const last = this.#locks.length - 1;
    const index = Math.max(0, Math.min(last, at));
    const lines = this.#lines();
    this.#selected = this.#locks[index];
    const lowest = Math.max(0, index - lines + 1);
    this.#from = quiet ? 0 : Math.min(Math.max(this.#from, lowest), index);
  }

  #press(key: Key): void {
    if (this.#busy) return;
    if (this.#typing) this.#type(key);
    else if (typeof key === 'string') this.#move(key);
    else this.#command(key.char);
    this.#draw();
  }

  #type(key: Key): void {
    if (typeof key !== 'string') this.#filter += key.char;
    else if (key === 'backspace') this.#filter = this.#filter.replace(/.$/u, '');
    else if (key === 'enter') this.#typing = false;
    else if (key === 'escape') [this.#typing, this.#filter] = [false, ''];
  }

  #move(key: Exclude<Key, object>): void {
    const at = this.#locks.findIndex((lock) => isSame(this.#selected, lock));
    const page = this.#lines();
    const to: Partial<Record<typeof key, number>> = {
      up: at - 1,
      down: at + 1,
      'page-up': at - page,
      'page-down': at + page,
      home: 0,
      end: this.#locks.length - 1,
    };
    const next = to[key];
    this.#hasMoved ||= next !== undefined;
    if (next !== undefined) this.#select(next);
    else if (key === 'enter') this.#open(showOne);
    else if (key === 'escape') [this.#help, this.#filter] = [false, ''];
  }

  #command(char: string): void {
    switch (char) {
      case 'q':
        this.#place.stop();
        break;
      case 'j':
        this.#move('down');
        break;
      case 'k':
        this.#move('up');
        break;
      case 'g':
        this.#move('home');
        break;
      case 'G':
        this.#move('end');
        break;
      case 's':
        this.#order =
          sortOrders[(sortOrders.indexOf(this.#order) + 1) % sortOrders.length] ?? 'name';
        break;
      case '/':
        this.#typing = true;
        break;
      case '?':
        this.#help = !this.#help;
        break;
      case 'r':
        this.#open(releaseOne);
        break;
      default:
    }
  }

  /** Leaves the screen to act on the selected lock, then returns. Polling continues. */
  #open(work: typeof showOne): void {
    const lock = this.#selected;
    if (lock === undefined) return;
    this.#busy = true;
    this.#screen
      .away(() => work(lock.track.snapshot, lock.target, this.#place))
      .catch((error: unknown) => {
        this.#fail(error);
      })
      .finally(() => {
        this.#busy = false;
        this.#draw();
      });
  }
}

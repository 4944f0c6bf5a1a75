/**
 * Selects what outlives a rotation: the last holders of each lock. Without them, a busy lock would
 * decide how far back the history of a quiet one goes.
 */
import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { createInterface } from 'node:readline';
import { systemCode } from '../../base/domain/errors.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import { parseJson } from '../../base/domain/json.ts';
import { withoutIds } from '../watch/lock-groups.ts';

/** A hold has up to two lines. */
const linesPerLock = 20;
/** Bounds memory if every hold has a new name. */
const maxLocks = 10_000;

/** A reader validates the lines. These fields only sort them. */
interface Fields {
  readonly kind: string;
  readonly recorder: string;
  readonly seq: number;
  readonly at: string;
  readonly target?: unknown;
  readonly lock?: unknown;
}

interface KeptLine {
  readonly recorder: string;
  readonly seq: number;
  readonly text: string;
}

interface KeptLock {
  readonly family: string;
  lastMs: number;
  readonly lines: KeptLine[];
}

interface KeptRecorder {
  header: Fields | undefined;
  lastAt: string;
  /** The last line that identifies the cluster of each target. */
  readonly clusters: Map<unknown, string>;
}

const aboutLeases: ReadonlySet<string> = new Set(['renewed', 'renewal-missed', 'ttl-near-end']);

/**
 * Returns a recording of about `limitBytes` at most, whose headers are marked as excerpts.
 * @param files oldest first; a missing one is skipped
 */
export async function lastHolders(files: readonly string[], limitBytes: number): Promise<string> {
  const selection = new Selection();
  for (const file of files) {
    const input = createReadStream(file);
    try {
      const lines = createInterface({ input }).on('line', (text) => {
        selection.add(text);
      });
      await once(lines, 'close');
    } catch (error) {
      if (systemCode(error, '') !== 'ENOENT') throw error;
    } finally {
      input.destroy();
    }
  }
  return selection.text(limitBytes);
}

class Selection {
  #locks = new Map<string, KeptLock>();
  readonly #recorders = new Map<string, KeptRecorder>();

  add(text: string): void {
    const fields = parseJson(text);
    if (!hasFields(fields)) return;
    const { kind, recorder: id, at, target, lock } = fields;
    const recorder = this.#recorders.get(id) ?? {
      header: undefined,
      lastAt: at,
      clusters: new Map(),
    };
    this.#recorders.set(id, recorder);
    if (at > recorder.lastAt) recorder.lastAt = at;
    if (kind === 'recorder') recorder.header = fields;
    else if (kind === 'cluster') recorder.clusters.set(target, text);
    else if (typeof lock === 'string' && !aboutLeases.has(kind)) this.#keep(lock, fields, text);
  }

  text(limitBytes: number): string {
    const [heads, lines] = [new Map<string, string>(), [] as string[]];
    let bytes = 0;
    for (const [, lock] of byPriority(this.#locks)) {
      const recorders = new Set(lock.lines.map(({ recorder }) => recorder));
      const added = [...recorders]
        .filter((id) => !heads.has(id))
        .map((id) => [id, this.#head(id)] as const);
      const own = lock.lines.map(({ text }) => `${text}\n`).join('');
      const size = Buffer.byteLength(own + added.map(([, head]) => head).join(''));
      if (bytes + size > limitBytes) continue;
      bytes += size;
      for (const [id, head] of added) heads.set(id, head);
      lines.push(own);
    }
    return [...heads.values(), ...lines].join('');
  }

  #keep(name: string, { target, recorder, seq, at }: Fields, text: string): void {
    const key = `${String(target)}\n${name}`;
    const lock = this.#locks.get(key) ?? { family: familyOf(name), lastMs: 0, lines: [] };
    this.#locks.set(key, lock);
    // Each file repeats the last line of a lock.
    if (lock.lines.some((one) => one.recorder === recorder && one.seq === seq)) return;
    lock.lines.push({ recorder, seq, text });
    lock.lastMs = Date.parse(at);
    if (lock.lines.length > linesPerLock) lock.lines.shift();
    if (this.#locks.size > 2 * maxLocks)
      this.#locks = new Map(byPriority(this.#locks).slice(0, maxLocks));
  }

  #head(id: string): string {
    const recorder = this.#recorders.get(id);
    if (recorder?.header === undefined) return '';
    const header = JSON.stringify({ ...recorder.header, at: recorder.lastAt, excerpt: true });
    return [header, ...recorder.clusters.values()].map((line) => `${line}\n`).join('');
  }
}

/** The latest lock of each family comes first, then the second latest of each, and so on. */
function byPriority(locks: ReadonlyMap<string, KeptLock>): (readonly [string, KeptLock])[] {
  const latestFirst = [...locks].sort(([, a], [, b]) => b.lastMs - a.lastMs);
  return [...groupBy(latestFirst, ([, { family }]) => family).values()]
    .flatMap((family) => family.map((entry, rank) => ({ entry, rank })))
    .sort((a, b) => a.rank - b.rank)
    .map(({ entry }) => entry);
}

/** An ID can also be a word, as in `lock:user:alice`. */
function familyOf(name: string): string {
  const pattern = withoutIds(name);
  return pattern === name ? name.replace(/[^:/]*$/, '') : pattern;
}

function hasFields(value: unknown): value is Fields {
  if (typeof value !== 'object' || value === null) return false;
  const { kind, recorder, seq, at }: Partial<Record<keyof Fields, unknown>> = value;
  return typeof seq === 'number' && [kind, recorder, at].every((one) => typeof one === 'string');
}

/** Writes a watch's changes to a recording. Each change is durable within a second. */
import { randomBytes } from 'node:crypto';
import { open } from 'node:fs/promises';
import { hostname } from 'node:os';
import { systemCode, systemReason, UsageError } from '../../base/domain/errors.ts';
import type { TrackingStatus } from '../../locks/backend.ts';
import type { Change } from '../watch/changes.ts';
import { CarriedLines } from './carried-lines.ts';
import { defaultLimitBytes, firstChars, RecordingFile, rotatedFiles } from './recording-file.ts';
import { formatLine } from '../../base/platform/jsonl.ts';
import {
  isKept,
  recordingFormat,
  recordingVersion,
  type RecorderFacts,
} from './recording-format.ts';
import { changeJson } from '../watch/change-json.ts';
import type { ClusterIdentity } from '../../locks/lineage.ts';

export interface RecorderOptions {
  /** The combined size limit of the current and rotated files. */
  readonly limitBytes?: number;
  /** Called once when lines cannot be written, and again when they can. */
  readonly onProblem?: (problem: string | undefined) => void;
}

interface LineFields {
  readonly kind: string;
  readonly at: string;
  readonly [field: string]: unknown;
}

const flushEveryMs = 500;
/** Heartbeat interval of a recorder that has no changes to write. */
const aliveEveryMs = 30_000;
/** The limit on lines buffered while the disk is full. The oldest are dropped and counted. */
const maxPending = 20_000;

export class WatchRecorder {
  readonly #id: string;
  readonly #file: RecordingFile;
  readonly #facts: RecorderFacts;
  readonly #options: RecorderOptions;
  readonly #carried = new CarriedLines();
  /** The last `tracking` line of each target. */
  readonly #tracking = new Map<string, string>();
  /** The last `cluster` line of each target. */
  readonly #clusters = new Map<string, { readonly ids: string; readonly line: string }>();
  readonly #timer: NodeJS.Timeout;
  #seq = 0;
  #pending: string[] = [];
  #dropped = 0;
  #problem: string | undefined;
  #lastLineMs = -Infinity;
  #flushing: Promise<void> = Promise.resolve();

  private constructor(file: string, facts: RecorderFacts, options: RecorderOptions) {
    this.#id = `${hostname()}-${process.pid}-${randomBytes(3).toString('hex')}`;
    this.#file = new RecordingFile(file, options.limitBytes ?? defaultLimitBytes);
    this.#facts = facts;
    this.#options = options;
    this.#timer = setInterval(() => void this.flush(), flushEveryMs).unref();
  }

  /**
   * Starts recording to `file`, which may already exist or be shared with other recorders.
   * @throws {UsageError} `not-a-recording`, `unwritable-recording`
   */
  static async open(
    file: string,
    facts: RecorderFacts,
    options: RecorderOptions = {},
  ): Promise<WatchRecorder> {
    for (const one of [file, ...rotatedFiles(file)]) await refuseForeign(one);
    const recorder = new WatchRecorder(file, facts, options);
    recorder.#push({ kind: 'alive', at: new Date().toISOString() });
    try {
      await recorder.#write();
    } catch (cause) {
      clearInterval(recorder.#timer);
      throw unwritable(file, cause);
    }
    return recorder;
  }

  /** Records one poll's changes. `at` is the poll's end time, in RFC 3339. */
  add(changes: readonly Change[], at: string): void {
    for (const change of changes) {
      if (!isKept(change) || !this.#carried.isNews(change)) continue;
      const line = this.#push(change);
      if (change.kind !== 'gap') this.#carried.keep(change, line);
    }
    if (performance.now() - this.#lastLineMs >= aliveEveryMs) this.#push({ kind: 'alive', at });
  }

  setTracking(target: string, status: TrackingStatus, at: string): void {
    this.#tracking.set(target, this.#push({ kind: 'tracking', at, target, ...status }));
  }

  setCluster(cluster: ClusterIdentity, at: string): void {
    const ids = cluster.lineage.join();
    if (this.#clusters.get(cluster.target)?.ids === ids) return;
    this.#clusters.set(cluster.target, {
      ids,
      line: this.#push({ kind: 'cluster', at, ...cluster }),
    });
  }

  /** Writes a `stopped` line and flushes to disk. Safe to call more than once. */
  async close(): Promise<void> {
    clearInterval(this.#timer);
    this.#push({ kind: 'stopped', at: new Date().toISOString() });
    await this.flush();
  }

  #push(fields: LineFields | Change): string {
    const line = `${changeJson({ kind: fields.kind, recorder: this.#id, seq: this.#seq }, fields)}\n`;
    this.#seq += 1;
    this.#pending.push(line);
    this.#lastLineMs = performance.now();
    const excess = this.#pending.length - maxPending;
    if (excess > 0) {
      this.#pending.splice(0, excess);
      this.#dropped += excess;
    }
    return line;
  }

  /** Never rejects. After a failure, recording continues and the next flush retries. */
  flush(): Promise<void> {
    this.#flushing = this.#flushing.then(async () => {
      try {
        await this.#write();
        this.#tell(undefined);
      } catch (error) {
        this.#tell(systemReason(error));
      }
    });
    return this.#flushing;
  }

  async #write(): Promise<void> {
    if (this.#pending.length === 0) return;
    if (this.#dropped > 0) {
      const [lines, reason] = [this.#dropped, this.#problem ?? 'the write buffer was full'];
      this.#dropped = 0;
      this.#push({ kind: 'dropped', at: new Date().toISOString(), lines, reason });
    }
    const lines = [...this.#pending];
    const droppedBefore = this.#dropped;
    await this.#file.append(lines.join(''), () => this.#top(lines));
    // Some of the written lines may have left the buffer meanwhile.
    const evicted = Math.min(lines.length, this.#dropped - droppedBefore);
    this.#dropped -= evicted;
    this.#pending = this.#pending.slice(lines.length - evicted);
  }

  /** Returns the header and carried-over lines for a new file, except those already in `lines`. */
  #top(lines: readonly string[]): string {
    const header = {
      kind: 'recorder',
      format: recordingFormat,
      schemaVersion: recordingVersion,
      recorder: this.#id,
      seq: this.#seq,
      at: new Date().toISOString(),
      ...this.#facts,
    };
    this.#seq += 1;
    const following = new Set(lines);
    const clusters = [...this.#clusters.values()].map(({ line }) => line);
    const carried = [...clusters, ...this.#tracking.values(), ...this.#carried.lines()].filter(
      (line) => !following.has(line),
    );
    return [formatLine(header), ...carried].join('');
  }

  #tell(problem: string | undefined): void {
    if (problem === this.#problem) return;
    this.#problem = problem;
    this.#options.onProblem?.(problem);
  }
}

/** Refuses to append to or replace a file that is not a recording. */
async function refuseForeign(file: string): Promise<void> {
  let start: string;
  try {
    const handle = await open(file, 'r');
    try {
      const { buffer, bytesRead } = await handle.read(Buffer.alloc(firstChars.length), 0);
      start = buffer.toString('utf8', 0, bytesRead);
    } finally {
      await handle.close();
    }
  } catch (cause) {
    if (systemCode(cause, '') === 'ENOENT') return;
    throw unwritable(file, cause);
  }
  // Accept a truncated first line.
  if (firstChars.startsWith(start)) return;
  throw new UsageError(`"${file}" is not a fencepost recording`, {
    code: 'not-a-recording',
    hint: 'nothing was written; pass a new file or an existing recording to --record',
  });
}

function unwritable(file: string, cause: unknown): UsageError {
  return new UsageError(`cannot write the recording "${file}": ${systemReason(cause)}`, {
    code: 'unwritable-recording',
    hint: 'nothing was recorded; specify a file in a writable directory',
    cause,
  });
}

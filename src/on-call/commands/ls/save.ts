/** `ls --save`: also writes the listed locks and the scan counters to a capture. */
import { parseText } from '../../../base/domain/text.ts';
import type { Backend, ListTally, LockQuery } from '../../../locks/backend.ts';
import { amount } from '../../../base/domain/amount.ts';
import type { CapturedTarget, CaptureTally } from '../../../locks/model/capture.ts';
import { CaptureWriter } from '../../captures/write-capture.ts';
import { exitCodes, FencepostError, type ExitCode } from '../../../base/domain/errors.ts';
import { unknown } from '../../../base/domain/known.ts';
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import type { Io } from '../../../cli/io.ts';
import { version } from '../../../cli/version.ts';
import type { ListSummary } from '../../reports/list.ts';
import type { ListOptions } from './options.ts';
import { missed } from './totals.ts';

/** The capture stores its patterns, so it does not depend on the defaults when it is read. */
export type SavedQuery = LockQuery & Required<Pick<LockQuery, 'lockPatterns'>>;

export interface SavedFrom {
  readonly options: ListOptions;
  readonly query: SavedQuery;
  readonly backends: readonly Backend[];
  readonly io: Io;
}

/**
 * Runs `list`, then moves the capture to its final name. A listing that is interrupted or fails
 * entirely leaves no file.
 * @throws {UsageError} `capture-exists`, `unwritable-capture`
 */
export async function saving(
  file: string,
  from: SavedFrom,
  list: (save: SavedListing) => Promise<ExitCode>,
): Promise<ExitCode> {
  const { options, query, backends, io } = from;
  const writer = await CaptureWriter.create(file, options.force ?? false);
  try {
    const { pattern, lockPatterns, all, conventions } = query;
    writer.begin({
      takenAt: new Date().toISOString(),
      tool: `fencepost ${version()}`,
      query: {
        ...(pattern === undefined ? {} : { pattern }),
        lockPatterns,
        all,
        ...(options.table === undefined ? {} : { table: parseText(options.table) }),
        ...(options.stuck === true ? { stuck: true } : {}),
        ...(conventions === undefined ? {} : { conventions }),
      },
      targets: await Promise.all(backends.map((backend) => capturedTarget(backend, io))),
    });
    const save = new SavedListing(writer, backends);
    const code = await list(save);
    if (io.signal.aborted) return code;
    if (save.unread) {
      io.err(`nothing was saved to ${file}\n`);
      return code;
    }
    await writer.finish({ tallies: save.tallies, isSelection: save.isSelection });
    const lacking =
      code === exitCodes.ok ? '' : ' (incomplete: a target could not be read in full)';
    io.err(`saved ${amount(save.locks, 'lock')} to ${file}${lacking}\n`);
    return code;
  } finally {
    await writer.abandon();
    if (io.signal.aborted) io.err(`nothing was saved to ${file}: the listing was interrupted\n`);
  }
}

/** Collects the locks and counters of each target. */
export class SavedListing {
  readonly #writer: CaptureWriter;
  readonly #backends: readonly Backend[];
  readonly #tallies = new Map<number, CaptureTally>();
  /** The file could not be written, so the remaining targets are skipped. */
  failed = false;
  locks = 0;
  /** See `CaptureEnd`. */
  isSelection = false;
  #missed = 0;

  constructor(writer: CaptureWriter, backends: readonly Backend[]) {
    this.#writer = writer;
    this.#backends = backends;
  }

  async lock(lock: LockSnapshot, target: number): Promise<void> {
    this.locks += 1;
    try {
      await this.#writer.lock(lock, target);
    } catch (error) {
      this.failed = true;
      throw error;
    }
  }

  add(target: number, { read, others, hidden, holes, outOfReach = [] }: ListTally): void {
    this.#tallies.set(target, { target, read, others, hidden, holes: [...holes, ...outOfReach] });
  }

  end({ search, below }: ListSummary, { owner, state, limit }: ListOptions): void {
    this.isSelection = (search ?? below ?? owner ?? state ?? limit) !== undefined;
  }

  /** Records a target that could not be read in full. */
  miss(target: number): void {
    this.#missed += 1;
    const tally = this.#tallies.get(target) ?? { target, read: 0, others: 0, hidden: 0, holes: [] };
    const gap = missed(this.#backends[target]?.display ?? '');
    this.#tallies.set(target, { ...tally, holes: [...tally.holes, gap] });
  }

  /** No target could be read. A saved file would wrongly show that there were no locks. */
  get unread(): boolean {
    return this.#missed === this.#backends.length && this.tallies.every(({ read }) => read === 0);
  }

  get tallies(): readonly CaptureTally[] {
    return [...this.#tallies.values()];
  }
}

/** A server that cannot be probed is still listed. */
async function capturedTarget(backend: Backend, io: Io): Promise<CapturedTarget> {
  const about = { display: backend.display, backend: backend.kind };
  try {
    const { version: server, topology, clusterId } = await backend.probe(io.signal);
    return { ...about, version: server, topology, clusterId };
  } catch (error) {
    if (!(error instanceof FencepostError) || io.signal.aborted) throw error;
    const gap = unknown(error.message);
    return { ...about, version: gap, topology: gap, clusterId: gap };
  }
}

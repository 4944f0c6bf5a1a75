/** Saves the summary of one target periodically. It continues the previous recorder's summary. */
import { systemReason } from '../../../base/domain/errors.ts';
import { Summarizer } from './summarizer.ts';
import { readSummary, summaryFile, writeSummary } from './summary-files.ts';

export interface SummaryWriter {
  readonly summarizer: Summarizer;
  close(): Promise<void>;
}

interface WriterOptions {
  readonly target: string;
  readonly pattern: string | undefined;
  readonly everyMs: number;
  /** Called once when the summary cannot be written, and again when it can. */
  readonly onProblem: (problem: string | undefined) => void;
}

const minIntervalMs = 500;
/** A large summary is saved less often. */
const bytesPerMs = 200;

export async function openSummaryWriter(
  recording: string,
  { target, pattern, everyMs, onProblem }: WriterOptions,
): Promise<SummaryWriter> {
  const file = summaryFile(recording, target, pattern);
  const summarizer = new Summarizer(everyMs, await readSummary(file).catch(() => undefined));
  let intervalMs = minIntervalMs;
  let problem: string | undefined;
  let saving = Promise.resolve();
  let timer: NodeJS.Timeout;
  const save = async (): Promise<void> => {
    const summary = summarizer.summary(Date.now(), intervalMs);
    if (summary === undefined) return;
    const before = problem;
    try {
      const bytes = await writeSummary(recording, file, summary);
      intervalMs = Math.max(minIntervalMs, Math.ceil(bytes / bytesPerMs));
      problem = undefined;
    } catch (error) {
      problem = systemReason(error);
    }
    if (problem !== before) onProblem(problem);
  };
  const schedule = (): void => {
    timer = setTimeout(() => {
      saving = save().then(schedule);
    }, intervalMs).unref();
  };
  schedule();
  return {
    summarizer,
    async close() {
      await saving;
      clearTimeout(timer);
      summarizer.interrupt();
      await save();
    },
  };
}

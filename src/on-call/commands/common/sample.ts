/** Takes the sample that `--sample` asks for, or offers one on a terminal. */
import { formatDuration } from '../../../base/domain/duration.ts';
import { expectedError, Interrupted } from '../../../base/domain/errors.ts';
import type { Io } from '../../../cli/io.ts';
import { withProgress } from '../../../cli/output.ts';
import type { Backend } from '../../../locks/backend.ts';
import type { RequestSample } from '../../../locks/request-sampler.ts';
import type { SampleOptions } from './sample-option.ts';

const offeredMs = 5000;

/**
 * Undefined if none was asked for, or if the server shows no commands.
 * @param tell prints a line for the operator
 * @throws {GuardRefused} if the server is busy, or refuses
 */
export async function takeSample(
  { requestSampler, display }: Backend,
  { sample: forMs }: SampleOptions,
  signal: AbortSignal,
  tell: (line: string) => void,
): Promise<RequestSample | undefined> {
  if (typeof forMs !== 'number') return undefined;
  if (requestSampler === undefined) {
    tell(
      `fencepost: no sample was taken: ${display} does not show the requests of its clients. Waiters that queue are listed without one; a client that retries a single key cannot be named.`,
    );
    return undefined;
  }
  const sample = await requestSampler.run(forMs, signal);
  for (const gap of sample.gaps) tell(`incomplete: ${gap}`);
  return sample;
}

/** Samples all targets during the same period. If one is refused, the others stop. */
export async function sampleTargets(
  backends: readonly (Backend | undefined)[],
  options: SampleOptions,
  io: Io,
): Promise<readonly (RequestSample | undefined)[]> {
  if (typeof options.sample !== 'number') return [];
  const ended = new AbortController();
  const signal = AbortSignal.any([io.signal, ended.signal]);
  try {
    return await withProgress("sampling the server's commands", io, (_, tell) =>
      Promise.all(backends.map(async (one) => one && takeSample(one, options, signal, tell))),
    );
  } finally {
    ended.abort();
  }
}

/**
 * After an undecided result, asks whether to take a sample. It asks nothing if that would be refused.
 * @returns the duration of the sample, if the operator wants one
 */
export async function offerSample(
  { requestSampler }: Backend,
  { sample }: SampleOptions,
  io: Io,
): Promise<number | undefined> {
  if (sample !== undefined || requestSampler === undefined) return undefined;
  if (!io.outIsTerminal || !io.errIsTerminal || !io.inIsTerminal) return undefined;
  const cost = await requestSampler.cost(io.signal).catch(expectedError);
  if (cost instanceof Error) return undefined;
  const { askKey } = await import('../../../cli/prompts.ts');
  const question = `${cost}\nSample its commands for ${formatDuration(offeredMs)}, to see who asks for a lock? [y/N] `;
  try {
    const key = await askKey(question, io);
    return typeof key === 'object' && /^y$/i.test(key.char) ? offeredMs : undefined;
  } catch (error) {
    // The result has been printed, so the end of input only declines.
    if (error instanceof Interrupted && !io.signal.aborted) return undefined;
    throw error;
  }
}

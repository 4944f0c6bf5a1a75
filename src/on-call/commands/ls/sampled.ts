/** `ls --stuck` with a sample: on request before the listing, or on offer after an undecided one. */
import { exitCodes, type ExitCode } from '../../../base/domain/errors.ts';
import type { FailedTarget } from '../../../cli/chosen-targets.ts';
import type { Io } from '../../../cli/io.ts';
import type { OpenedTarget } from '../../../cli/target-options.ts';
import type { Sightings } from '../../sightings/sightings.ts';
import { SampledLocks } from '../../triage/sampled-locks.ts';
import { offerSample, sampleTargets } from '../common/sample.ts';
import type { ListOptions } from './options.ts';
import { StuckListing } from './stuck.ts';

interface StuckRequest {
  readonly pattern: string | undefined;
  readonly options: ListOptions;
  readonly io: Io;
  readonly sightings: Sightings;
}

/** @param list prints a whole listing */
export async function listStuck(
  targets: readonly (OpenedTarget | FailedTarget)[],
  request: StuckRequest,
  list: (stuck: StuckListing) => Promise<ExitCode>,
): Promise<ExitCode> {
  const { pattern, options, io, sightings } = request;
  const backends = targets.map((one) => ('failure' in one ? undefined : one.backend));
  const samples = await sampleTargets(backends, options, io);
  // A selection by owner or convention leaves out the records that have neither.
  const findsOthers = (options.owner ?? options.convention) === undefined;
  const sampled = new SampledLocks(samples, pattern, findsOthers);
  const stuck = new StuckListing(targets, options, io, { sightings, sampled });
  const code = await list(stuck);
  const [only] = backends;
  if (code !== exitCodes.ok || only === undefined || backends.length > 1 || !stuck.isUndecided)
    return code;
  const sample = await offerSample(only, options, io);
  if (sample === undefined) return code;
  return listStuck(targets, { ...request, options: { ...options, sample } }, list);
}

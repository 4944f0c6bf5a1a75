/** Decides whether the requests of a program show which of its schedules are equivalent. */
import { isStub, unobservedNames } from '../file/dependencies.ts';
import type { AppFile } from '../file/read.ts';
import { ignoreExpected } from '../../base/domain/errors.ts';
import type { Testbed } from '../testbed/testbed.ts';
import type { TimingProfile } from '../instance/profile.ts';
import { mayCheckFiles } from '../instance/sharing.ts';
import type { SchemaLinks } from '../../chaos/services/schema-links.ts';
import type { ChannelFacts } from '../traffic/footprints.ts';
import { isLooping, customCheckOf } from '../file/schema.ts';

/** Whether a schedule depends on nothing but the order of the requests. */
function isOrderEnough(file: AppFile, profile: TimingProfile): boolean {
  const { app, invariants, dependencies } = file;
  const followsTimers = isLooping(file) || profile.consumesQueue;
  const sharesMore =
    app.container !== undefined || mayCheckFiles(file) || unobservedNames(dependencies).length > 0;
  const checksBetween = invariants.some((one) => customCheckOf(one)?.when.includes('during'));
  const changesSchema = profile.changesSchema || profile.b?.changesSchema;
  return ![followsTimers, sharesMore, checksBetween, changesSchema].includes(true);
}

/** Call it while the servers hold what a run has left. @returns undefined if they do not show it */
export async function readChannelFacts(
  testbed: Testbed,
  profile: TimingProfile,
): Promise<ChannelFacts | undefined> {
  const isShown = testbed.direct.size === 0 && isOrderEnough(testbed.file, profile);
  return isShown ? readChannels(testbed) : undefined;
}

export async function readChannels({ file, services }: Testbed): Promise<ChannelFacts> {
  const facts = new Map<string, SchemaLinks | 'stub'>();
  for (const [channel, { sql }] of services) {
    const dependency = file.dependencies[channel];
    // If the schema cannot be read, every statement to that database conflicts with everything.
    const own =
      dependency && isStub(dependency) ? 'stub' : await sql?.readLinks().catch(ignoreExpected);
    if (own !== undefined) facts.set(channel, own);
  }
  return facts;
}

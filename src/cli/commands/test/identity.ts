/** Records what a test ran, for the checklist and for merging shards. */
import { sep } from 'node:path';
import type { TestRequest } from '../../../app-test/runner.ts';
import { fingerprintOf, scriptDigests } from '../../../chaos/shards/fingerprint.ts';
import { version } from '../../version.ts';
import { shippedScenarios } from '../run/scenario-files.ts';
import { defaultAppFile, type TestOptions } from './options.ts';

export function identityOf(
  path: string,
  {
    file: { folder, ...spec },
    faults,
    lockSystem,
    env,
  }: Pick<TestRequest, 'file' | 'faults' | 'lockSystem' | 'env'>,
  { shard, only, maxPoints, maxPairs, naturalExpiry }: TestOptions,
): Pick<TestRequest, 'origin' | 'shard'> {
  const origin = {
    file: path === defaultAppFile ? undefined : path,
    example: folder.startsWith(shippedScenarios + sep),
    only,
  };
  if (shard === undefined) return { origin, shard };
  const scripts = scriptDigests(spec.app.command, folder);
  const inputs = [version(), spec, scripts, lockSystem, faults, maxPoints, maxPairs, naturalExpiry];
  return { origin, shard: { ...shard, fingerprint: fingerprintOf(inputs, env) } };
}

/** Records what a test ran, for the checklist and for merging shards. */
import { sep } from 'node:path';
import { allSteps } from '../../../app-test/file/schema.ts';
import type { TestRequest } from '../../../app-test/sweep/test-state.ts';
import { fingerprintOf, relativeWords, scriptDigests } from '../../../chaos/store/fingerprint.ts';
import { testedSource } from '../../../chaos/store/tested-source.ts';
import { version } from '../../version.ts';
import { shippedScenarios } from '../run/scenario-files.ts';
import { defaultAppFile, type TestOptions } from './options.ts';

export function identityOf(
  path: string,
  {
    file: { folder, ...file },
    faults,
    lockSystem,
    env,
  }: Pick<TestRequest, 'file' | 'faults' | 'lockSystem' | 'env'>,
  { shard, only, maxPoints, maxPairs, naturalExpiry, collecting }: TestOptions,
  runFolder: string,
): Pick<TestRequest, 'origin' | 'shard'> {
  // These differ between machines, as the environment does.
  const spec = { ...file, envFromFiles: undefined, inputFiles: undefined };
  const origin = {
    file: path === defaultAppFile ? undefined : path,
    example: folder.startsWith(shippedScenarios + sep),
    only,
    ...(collecting && only !== undefined && { isSample: true }),
    distinctB: spec.app.b !== undefined || Object.keys(spec.app.operations ?? {}).length > 1,
    source: testedSource(
      path,
      [
        ...[
          spec.app.command,
          spec.app.b?.command ?? [],
          ...Object.values(spec.app.companions ?? {}),
        ].flatMap(relativeWords),
        ...[...allSteps(spec), ...spec.invariants].flatMap(({ sql }) => sql?.file ?? []),
        ...Object.values(spec.app.files ?? {}).flatMap(({ template }) => template ?? []),
      ],
      runFolder,
    ),
  };
  if (shard === undefined) return { origin, shard };
  const scripts = scriptDigests(spec.app.command, folder);
  const inputs = [version(), spec, scripts, lockSystem, faults, maxPoints, maxPairs, naturalExpiry];
  return { origin, shard: { ...shard, fingerprint: fingerprintOf(inputs, env) } };
}

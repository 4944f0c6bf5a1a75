/** Recognizes `run core` with an application file. */
import { existsSync, statSync } from 'node:fs';
import { UsageError } from '../../../base/domain/errors.ts';
import { readTextSync, maxYamlBytes } from '../../../base/platform/files/bounded-text.ts';
import { shellQuote } from '../../../base/platform/terminal/escape.ts';
import { coreName } from '../../../chaos/model/core.ts';
import { kindOfTestFile } from '../../../chaos/model/file-kinds.ts';
import type { RunOptions } from './options.ts';

/** `core` or `scenarios/core`, unless the user has a file or folder of that name. */
export function isCoreArgument(path: string): boolean {
  return [coreName, `scenarios/${coreName}`].includes(path) && !existsSync(path);
}

/** @returns the application file among the arguments @throws {UsageError} other arguments do not apply to it */
export function programOf(paths: readonly string[], options: RunOptions): string | undefined {
  const files = paths.filter((path) => !isCoreArgument(path));
  const file = files.length < paths.length ? files.find(isApplicationFile) : undefined;
  if (file === undefined) {
    refuseTrialLimits(options);
    return undefined;
  }
  const [extra] = [...files.filter((one) => one !== file), ...scenarioFlags(options)];
  if (extra === undefined) return file;
  throw new UsageError(`"${extra}" cannot be combined with the application file "${file}"`, {
    code: 'bad-option',
    hint: `Remove it, as in: fencepost run core ${shellQuote(file)} --lab\nThe file selects the lock system and the databases.`,
  });
}

function refuseTrialLimits({ maxPoints, maxPairs }: RunOptions): void {
  if ((maxPoints ?? maxPairs) === undefined) return;
  const flag = maxPoints === undefined ? '--max-pairs' : '--max-points';
  throw new UsageError(`${flag} applies only to a program`, {
    code: 'bad-option',
    hint: 'Remove it, or name an application file: fencepost run core fencepost.app.yaml --lab',
  });
}

/** Reading it as a scenario reports why a file cannot be read. */
function isApplicationFile(path: string): boolean {
  try {
    return (
      statSync(path).isFile() && kindOfTestFile(readTextSync(path, maxYamlBytes)) === 'application'
    );
  } catch {
    return false;
  }
}

function scenarioFlags(options: RunOptions): readonly string[] {
  const { matrix, plan, filter, seed, repeat, varySeed, shrink, resource, controls } = options;
  const given = {
    ...{ matrix, plan, filter, seed, shrink, resource },
    repeat: repeat > 1 || undefined,
    'vary-seed': varySeed,
    'no-controls': !controls || undefined,
  };
  return Object.entries(given).flatMap(([flag, value]) => (value === undefined ? [] : `--${flag}`));
}

/** The faults that the command line and the application file may name. */
import { ignoreExpected } from '../../../base/domain/errors.ts';
import { isCustomFault } from '../../../chaos/fault-table/table.ts';
import { didYouMean } from '../../../base/domain/nearest.ts';
import { allFaults, appFaultsWith } from '../../../chaos/model/app-faults.ts';
import { loadContexts } from '../../../cli/config/contexts-file.ts';
import type { Io } from '../../../cli/io.ts';
import { namesServers, usage } from '../../../cli/runs/lab-options.ts';
import type { TestOptions } from './options.ts';

/** Includes the faults of every context, so that a file for staging is also valid in the lab. */
export async function knownFaults(options: TestOptions, io: Io): Promise<readonly string[]> {
  const loading = loadContexts(options.config, io.env);
  // Temporary servers need no config file, so an error in it must not stop their test.
  const contexts = await (namesServers(options) ? loading : loading.catch(ignoreExpected));
  return appFaultsWith([...(contexts?.byName.values() ?? [])].flatMap(({ faults }) => faults));
}

/** Undefined if no option selects faults. A trial ID begins with its fault. */
export function faultsInOptions({ only, fault }: TestOptions): readonly string[] | undefined {
  return only?.split(',').flatMap((id) => id.split(':', 1)) ?? fault;
}

/** @throws {UsageError} `--fault` or `--only` names an unknown fault */
export function requireKnownFaults(options: TestOptions, known: readonly string[]): void {
  const check = (flag: string, choices: readonly string[], names: readonly string[] = []): void => {
    const unknown = names.find((name) => !choices.includes(name));
    if (unknown !== undefined)
      throw usage(
        'unknown-fault',
        `${flag}: unknown fault "${unknown}"`,
        isCustomFault(unknown)
          ? (didYouMean(unknown, choices) ?? `Use one of: ${choices.join(', ')}.`)
          : `That name belongs to a fault of \`run\`. If a context defines its own, rename it. Otherwise use one of: ${choices.join(', ')}.`,
      );
  };
  check('--fault', [...known, allFaults], options.fault);
  if (options.only !== undefined) check('--only', known, faultsInOptions(options));
}

/** Resolves scenario arguments: files, folders, or names of built-in scenarios. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import type { ScenarioSource } from '../../plan/plan-file.ts';
import { parseScenario } from '../../file/schema.ts';
import { invariantLevels } from '../../invariants/registry.ts';
import { systemReason, UsageError } from '../../../base/domain/errors.ts';
import { globMatcher } from '../../../base/domain/glob.ts';
import { nearestName } from '../../../base/domain/nearest.ts';
import { coreName, defaultWorkScenarios } from '../../../chaos/model/core.ts';
import type { Scenario } from '../../../chaos/model/scenario.ts';
import { stringToText } from '../../../base/domain/text.ts';
import { readTextSync, maxYamlBytes } from '../../../base/platform/files/bounded-text.ts';
import { shellQuote } from '../../../base/platform/terminal/escape.ts';
import type { ChaosCatalog } from '../../faults/catalog.ts';
import { isCoreArgument } from './core-program.ts';
import { shippedScenarios } from '../../../base/platform/package-files.ts';

/**
 * Reads the scenarios. Those in a folder are sorted by file name.
 * @param filter glob over scenario names, or undefined for all
 * @throws {UsageError} `no-scenario`, or an error in a scenario file
 */
export function readScenarios(
  catalog: ChaosCatalog,
  paths: readonly string[],
  filter: string | undefined,
): readonly ScenarioSource[] {
  const named = paths
    .filter((path) => !isCoreArgument(path))
    .flatMap(filesOf)
    .map((file) => ({
      ...readScenario(catalog, file),
      file,
      isNamed: paths.some((path) => file === path || file === shippedFile(path)),
    }));
  const scenarios = paths.some(isCoreArgument) ? withCore(catalog, named) : named;
  requireUniqueNames(scenarios);
  if (filter === undefined) return scenarios;
  const wanted = globMatcher([stringToText(filter)]);
  const chosen = scenarios.filter(({ scenario: { name } }) => wanted(stringToText(name)));
  if (chosen.length > 0) return chosen;
  const names = scenarios.map(({ scenario: { name } }) => name).join(', ');
  throw new UsageError(`no scenario's name matches --filter "${filter}"`, {
    code: 'no-scenario',
    hint: `available scenarios: ${names}`,
  });
}

/** A file with statements and no steps is the work of `core`. Without one, `core` has its default work. */
function withCore(
  catalog: ChaosCatalog,
  named: readonly ScenarioSource[],
): readonly ScenarioSource[] {
  const isWork = ({ scenario }: ScenarioSource): boolean => scenario.steps.length === 0;
  const asCore = (source: ScenarioSource): ScenarioSource => ({
    ...source,
    scenario: { ...source.scenario, isCore: true },
  });
  if (named.some(isWork)) return named.map((source) => (isWork(source) ? asCore(source) : source));
  const covered = defaultWorkScenarios.map((name) => join(shippedScenarios, `${name}.yaml`));
  const defaults = covered.map((file) => asCore({ ...readScenario(catalog, file), isNamed: true }));
  return [...defaults, ...named.filter(({ file = '' }) => !covered.includes(resolve(file)))];
}

/** A run saves each scenario's results under its name. */
function requireUniqueNames(scenarios: readonly ScenarioSource[]): void {
  const byName = new Map<string, string>();
  scenarios.forEach(({ scenario: { name }, file = coreName }) => {
    const other = byName.get(name);
    byName.set(name, file);
    if (other === undefined) return;
    throw new UsageError(`"${other}" and "${file}" both have the scenario name "${name}"`, {
      code: 'same-name',
      hint: 'rename one of them; to run a scenario several times, use --repeat',
    });
  });
}

function filesOf(path: string): readonly string[] {
  const found = statSync(path, { throwIfNoEntry: false });
  if (found === undefined) return [shippedFile(path) ?? path];
  if (!found.isDirectory()) return [path];
  const files = readdirSync(path)
    .filter((name) => /\.ya?ml$/.test(name))
    .sort()
    .map((name) => join(path, name));
  if (files.length > 0) return files;
  throw new UsageError(`there is no scenario in the folder "${path}"`, {
    code: 'no-scenario',
    hint: `${shadowedCore(path)}scenarios are .yaml files; subfolders are not searched`,
  });
}

/** Resolves `NAME` or `scenarios/NAME.yaml` to a built-in scenario. Local files come first. */
function shippedFile(path: string): string | undefined {
  if (!['.', 'scenarios'].includes(dirname(path))) return undefined;
  const file = join(shippedScenarios, `${basename(path, '.yaml')}.yaml`);
  return existsSync(file) ? file : undefined;
}

function readScenario(catalog: ChaosCatalog, file: string): ScenarioSource {
  if (basename(file) === 'plan.json') {
    throw new UsageError(`"${file}" is a run plan, not a scenario`, {
      code: 'no-scenario',
      hint: `to run it again: fencepost run --plan ${shellQuote(file)}`,
    });
  }
  let text: string;
  try {
    text = readTextSync(file, maxYamlBytes);
  } catch (cause) {
    throw new UsageError(`cannot read the scenario "${file}": ${systemReason(cause)}`, {
      code: 'no-scenario',
      hint: `${shadowedCore(file) || nearShipped(file)}give the path of a YAML file, or the name of a scenario that \`fencepost run --list\` lists`,
      cause,
    });
  }
  return { text, scenario: toScenario(catalog, text, file) };
}

function shadowedCore(path: string): string {
  return path === coreName ? `for the built-in list, use scenarios/${coreName}\n` : '';
}

function nearShipped(file: string): string {
  const names = readdirSync(shippedScenarios)
    .filter((name) => name.endsWith('.yaml'))
    .map((name) => basename(name, '.yaml'));
  const near = nearestName(basename(file, '.yaml'), [coreName, ...names]);
  return near === undefined ? '' : `did you mean "${near}"?\n`;
}

/**
 * Parses a scenario, accepting every known invariant.
 * @throws {InputFileError} with all errors
 */
export function toScenario(catalog: ChaosCatalog, text: string, file: string): Scenario {
  return parseScenario(text, file, invariantLevels, catalog);
}

/** The expected results, and the measured ones in build/public-software. */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathOf, resultsFolder, type Installed } from './packages.ts';
import type { FaultNeed } from '../../../src/chaos/fault-table/traits.ts';

export const rows = readFileSync(pathOf('expected.tsv'), 'utf8')
  .split('\n')
  .filter((line) => /^[^#]/.test(line))
  .map((line) => {
    const cells = line.split('\t').map((cell) => (cell === '-' ? undefined : cell));
    const [folder = '', file = '', options, exitCode, invariant, cause] = cells;
    const name = `${folder}.${file.replace(/(?:\.app)?\.yaml$/, '')}`;
    const args = options?.split(' ') ?? [];
    return { name, folder, file, args, exitCode: Number(exitCode), invariant, cause };
  });
export type Row = (typeof rows)[number];

export interface RowResult extends Installed {
  readonly exitCode: number;
  readonly tookMs: number;
  readonly violations: readonly {
    readonly invariant: string;
    readonly need: FaultNeed;
    readonly expiry: string;
    readonly cause: string | undefined;
  }[];
  readonly problems: readonly string[];
}

export interface ScriptResult extends Installed {
  readonly reproduced: boolean;
  readonly evidence: string;
}

/** @param release undefined for the version of the driver */
export const scriptResultName = (name: string, release?: string) =>
  ['reproduce', name, release ?? []].flat().join('.');

const fileOf = (name: string) => join(resultsFolder, `${name}.json`);

/** Removes the earlier result first, so that a failed measurement leaves none. */
export async function measure<T extends RowResult | ScriptResult>(
  name: string,
  work: () => Promise<T>,
) {
  mkdirSync(resultsFolder, { recursive: true });
  rmSync(fileOf(name), { force: true });
  const result = await work();
  writeFileSync(fileOf(name), `${JSON.stringify(result, undefined, 2)}\n`);
  return result;
}

function load(name: string): unknown {
  if (!existsSync(fileOf(name))) throw new Error(`${fileOf(name)} is missing. Run its test first.`);
  return JSON.parse(readFileSync(fileOf(name), 'utf8'));
}

export const savedRow = ({ name }: Row) => load(name) as RowResult;
export const savedScript = (name: string, release?: string) =>
  load(scriptResultName(name, release)) as ScriptResult;

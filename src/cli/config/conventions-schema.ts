/** Parses `conventions.yaml`. Each system's catalog parses the entries that name the system. */
import { z } from 'zod';
import type { ConventionCatalogs } from '../../locks/conventions/catalog.ts';
import type { ConventionInfo } from '../../locks/conventions/convention.ts';
import { FileEntry } from '../../locks/conventions/custom/entry.ts';
import { jsonSchemaOf } from '../../base/platform/files/json-schema.ts';
import { checkShape } from '../../base/platform/files/shapes.ts';
import {
  readYaml,
  throwProblems,
  type FileKind,
  type FileProblem,
} from '../../base/platform/files/yaml-source.ts';

const conventionsFile: FileKind = {
  code: 'bad-conventions',
  consequence: 'no server was contacted',
};

const fileShape = z.strictObject({
  version: z.literal(1),
  conventions: z.array(z.unknown()).min(1).max(200),
});

/** @throws {InputFileError} with every error in the file, each with its line and column */
export function parseConventions(
  text: string,
  file: string,
  catalogs: ConventionCatalogs,
): readonly ConventionInfo[] {
  const source = readYaml(text, file, conventionsFile);
  const problems: FileProblem[] = [];
  const systemShape = z.looseObject({ system: z.enum([...catalogs.keys()]) });
  const values = checkShape(fileShape, source.value, [], problems)?.conventions ?? [];
  const conventions: ConventionInfo[] = [];
  for (const [index, value] of values.entries()) {
    const entry = new FileEntry(['conventions', index], problems);
    const catalog = catalogs.get(entry.check(systemShape, value)?.system ?? '');
    const convention = catalog?.parseCustom(value, entry);
    if (catalog === undefined || convention === undefined) continue;
    const hasSameId = ({ id }: ConventionInfo): boolean => id === convention.id;
    if (conventions.some(hasSameId))
      entry.report(['name'], `the convention "${convention.id}" is defined twice`);
    else if (catalog.builtIn.some((one) => hasSameId(one) && one.isReplaceable !== true)) {
      entry.report(
        ['name'],
        `the name "${convention.id}" is already used by a built-in convention`,
        'choose another name',
      );
    }
    conventions.push(convention);
  }
  throwProblems(problems, source, conventionsFile);
  return conventions;
}

export function conventionsJsonSchema(catalogs: ConventionCatalogs): object {
  const entries = [...catalogs].map(([system, { entryShape }]) =>
    z.strictObject({ ...entryShape.shape, system: z.literal(system) }),
  );
  const conventions = z.array(z.union(entries)).min(1);
  return jsonSchemaOf('fencepost conventions', fileShape.extend({ conventions }));
}

/** Refers users to the files that are installed with fencepost: the manual and the JSON Schemas. */
import { dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

export const packageFolder: string = fileURLToPath(new URL('../../../', import.meta.url));

export function packageFile(path: string): string {
  return join(packageFolder, path);
}

/** The folder of built-in scenarios and example programs. */
export const shippedScenarios: string = packageFile('scenarios');

/**
 * A saved report is read on other machines, so its fixes name reference pages by their path in the
 * package. Before 0.7.0, those pages were directly in docs/. Before 0.9.0, anomalies had their own page.
 */
export function withInstalledPages(fix: string): string {
  return fix.replaceAll(/(?<=[ (])docs\/(?:reference\/)?([\w-]+\.md)/g, (_, page: string) =>
    packageFile(`docs/reference/${page === 'anomalies.md' ? 'fixing-violations.md' : page}`),
  );
}

/** For reports that are read on another machine, such as the artifacts of a CI job. */
export function withPortablePages(text: string): string {
  return text.replaceAll(packageFile('docs/'), "fencepost's docs/");
}

/** The path is relative, so it holds in every clone of a project that has fencepost as a dependency. */
export function packageFileFrom(userFile: string, path: string): string {
  return relative(dirname(resolve(userFile)), packageFile(path));
}

/** The first line of a YAML file, from which editors take completion and validation. */
export function schemaComment(userFile: string, schema: string): string {
  return `# yaml-language-server: $schema=${packageFileFrom(userFile, schema)}\n`;
}

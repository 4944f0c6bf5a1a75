/** Reads names from the declarations in src/, which types do not provide at run time. It checks no types. */
import { readdirSync, readFileSync } from 'node:fs';
import ts from 'typescript';

const root = new URL('../../', import.meta.url);

/** The text of each file below a folder of the repository, by its path. */
export function filesBelow(folder: string, pattern: RegExp): ReadonlyMap<string, string> {
  return new Map(
    readdirSync(new URL(folder, root), { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => `${entry.parentPath}/${entry.name}`)
      .filter((path) => pattern.test(path))
      .map((path) => [path, readFileSync(path, 'utf8')]),
  );
}

const sources = filesBelow('src', /\.ts$/);

/** The only top-level declaration with this name in the files whose path contains `place`. */
export function declarationOf(name: string, place = ''): ts.Node {
  const start = new RegExp(
    `^(?:export )?(?:async )?(?:interface|type|function|const) ${name}\\b`,
    'm',
  );
  const found = [...sources]
    .filter(([path, text]) => path.includes(place) && start.test(text))
    .flatMap(
      ([path, text]) => ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true).statements,
    )
    .filter((statement) => start.test(statement.getText()));
  const [only] = found;
  if (only === undefined || found.length > 1)
    throw new Error(`src has ${found.length} declarations of ${name}`);
  return only;
}

/** The string literals of a union type or a list. */
export function literalsOf(node: ts.Node): readonly string[] {
  return ts.isStringLiteral(node) ? [node.text] : node.getChildren().flatMap(literalsOf);
}

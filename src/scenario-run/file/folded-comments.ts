/** Finds SQL that has become part of a comment, because YAML joined its lines. */
import type { SourcePosition } from '../../base/domain/errors.ts';
import type { InvariantSpec } from '../../locks/model/invariant-spec.ts';
import type { WorkOperation, WorkDatabaseKind } from '../../chaos/model/sql-work.ts';
import type { Path, YamlSource } from '../../base/platform/files/yaml-source.ts';

const commentStarts: Readonly<Record<WorkDatabaseKind, RegExp>> = {
  postgres: /(?:^|\s)--/,
  mysql: /(?:^|\s)(?:--|#)/,
};

export function findFoldedComments(
  work: readonly WorkOperation<string>[],
  database: WorkDatabaseKind,
  invariantLists: Readonly<Record<string, readonly InvariantSpec[]>>,
  source: YamlSource,
): readonly SourcePosition[] {
  const check = (sql: string, path: Path): readonly SourcePosition[] =>
    hasFoldedComment(sql, source.writtenLines(path), commentStarts[database])
      ? [source.positionOf(path)]
      : [];
  const inStatements = work.flatMap(({ name, items }) =>
    items.flatMap((item, index) => {
      const path = [...['resource', 'work'].concat(name ?? []), index];
      // An item is one statement, or a list of them.
      return item.flatMap((sql, at) => [...check(sql, path), ...check(sql, [...path, at])]);
    }),
  );
  const inQueries = Object.entries(invariantLists).flatMap(([list, specs]) =>
    specs.flatMap(({ probe }, at) =>
      probe?.kind === 'sql' ? check(probe.query, [list, at, 'sql', 'query']) : [],
    ),
  );
  return [...inStatements, ...inQueries];
}

function hasFoldedComment(
  sql: string,
  writtenLines: readonly string[],
  commentStart: RegExp,
): boolean {
  // In a quoted scalar, the two texts differ in their quotes and escapes.
  const bare = (text: string): string => text.replaceAll(/['"\\]/g, '').trim();
  const joined = bare(sql);
  const lines = writtenLines.map(bare);
  return lines.some((line, at) => {
    const next = lines[at + 1] ?? '';
    const isCode = next !== '' && next.search(commentStart) !== 0;
    return commentStart.test(line) && isCode && joined.includes(`${line} ${next}`);
  });
}

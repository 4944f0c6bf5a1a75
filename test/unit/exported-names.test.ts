/** A reader who searches for a type finds one meaning. */
import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { groupBy } from '../../src/base/domain/group-by.ts';

const source = new URL('../../src/', import.meta.url);

const declarations = readdirSync(source, { recursive: true, encoding: 'utf8' })
  .filter((file) => file.endsWith('.ts'))
  .flatMap((file) =>
    [
      ...readFileSync(new URL(file, source), 'utf8').matchAll(
        /^export (?:abstract )?(?:interface|type|class) (\w+)/gm,
      ),
    ].map(([, name]) => ({ name, file })),
  );

/** Each system may have its own form of a concept, in the folder of the same name. */
function areParallel(files: readonly string[]) {
  const places = files.map((file) => /^systems\/((?:sql\/)?\w+)\/(\w+)\//.exec(file));
  return (
    places.every((place) => place !== null && place[2] === places[0]?.[2]) &&
    new Set(places.map((place) => place?.[1])).size === files.length
  );
}

it('exports each type name once', () => {
  expect(declarations.length).toBeGreaterThan(500);
  const repeated = [...groupBy(declarations, ({ name }) => name)]
    .map(([name, all]) => ({ name, files: all.map(({ file }) => file) }))
    .filter(({ files }) => files.length > 1 && !areParallel(files));
  expect(repeated).toEqual([]);
});

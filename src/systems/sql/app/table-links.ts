/** Builds the links between tables from the rows of a catalog query. */
import type { TableLinks } from '../../../chaos/services/schema-links.ts';
import type { SqlRow } from '../../../chaos/services/services.ts';

/**
 * Tables with the same name in several schemas are merged.
 * @param rows each has a `name`, a `fact` about it, for a foreign key its `parent`, and for any key a `referred` column
 */
export function tableLinksOf(rows: readonly SqlRow[]): ReadonlyMap<string, TableLinks> {
  const tables = new Map<string, TableLinks>();
  const linksOf = (name: string): TableLinks => {
    const links = tables.get(name) ?? {
      readsMore: false,
      writesMore: false,
      parents: new Set(),
      children: new Map(),
      referredColumns: new Set(),
      keyColumn: undefined,
      uniqueColumns: new Set(),
    };
    tables.set(name, links);
    return links;
  };
  const listed = new Set<string>();
  for (const row of rows) {
    const [name = '', parent = '', referred = '*'] = ['name', 'parent', 'referred'].map((column) =>
      row[column]?.toLowerCase(),
    );
    const { fact } = row;
    const links = linksOf(name);
    addFact(links, fact ?? '', referred);
    // The key of one table says nothing about its namesake.
    if (fact === 'plain' && listed.has(name)) links.uniqueColumns.add('*');
    if (fact === 'plain') listed.add(name);
    if (fact !== 'refers' && fact !== 'cascades') continue;
    const { children, referredColumns } = linksOf(parent);
    referredColumns.add(referred);
    links.parents.add(parent);
    children.set(name, children.get(name) === true || fact === 'cascades');
  }
  return tables;
}

function addFact(links: TableLinks, fact: string, column: string): void {
  links.readsMore ||= fact === 'reads-more';
  links.writesMore ||= fact === 'reads-more' || fact === 'writes-more';
  if (fact === 'key') links.keyColumn = column;
  if (fact === 'key' || fact === 'unique') links.uniqueColumns.add(column);
}

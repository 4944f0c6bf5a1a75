/** Finds the SQL invariants that a trial could not have violated, because it wrote none of their tables. */
import { ignoreExpected } from '../../base/domain/errors.ts';
import { namesInSql } from '../../base/domain/sql/tokens.ts';
import type { SchemaLinks } from '../../chaos/services/schema-links.ts';
import { isDataWrite, namesWrittenBy, type Exchange } from '../traffic/trace.ts';
import { effectOf } from '../traffic/transactions.ts';
import type { Executor } from './executor.ts';

/** A write counts even if it changed no row. */
export async function unwrittenInvariants({
  testbed,
  exchanges,
  completion,
}: Executor): Promise<string[]> {
  // The table of a queue may hold the result of each task, although its writes are no points.
  const isWork = (one: Exchange): boolean =>
    one.ordinal > 0 || (completion.traits.isQueued && effectOf(one) === 'wrote');
  const writes = exchanges.filter((one) => one.request.sql && isWork(one) && isDataWrite(one));
  const unwritten: string[] = [];
  for (const { name, on, query = '' } of testbed.file.invariants.flatMap(({ sql }) => sql ?? [])) {
    const names = namesInSql(query);
    if (writes.flatMap(namesWrittenBy).some((table) => names.has(table))) continue;
    const schema = await testbed.services.get(on)?.sql?.readLinks().catch(ignoreExpected);
    const own = writes.filter(({ channel }) => channel === on);
    if (!schema || !own.some((write) => mayReach(write, names, schema))) unwritten.push(name);
  }
  return unwritten;
}

/** Whether a view, a function, a trigger or a foreign key may connect the write with these names of a query. */
function mayReach(write: Exchange, names: ReadonlySet<string>, schema: SchemaLinks): boolean {
  const { access, sql } = write.request;
  if (access?.opaque !== false || sql?.calls.some(schema.isStateful)) return true;
  if ([...names].some((one) => schema.tables.get(one)?.readsMore ?? schema.isStateful(one)))
    return true;
  const reached = new Set(namesWrittenBy(write));
  for (const table of reached) {
    const links = schema.tables.get(table);
    if (names.has(table) || links?.writesMore !== false) return true;
    for (const [child, cascades] of links.children) if (cascades) reached.add(child);
  }
  return false;
}

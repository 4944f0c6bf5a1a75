/** Reads from PostgreSQL's catalog what a statement can reach beyond the tables that it names. */
import type { SchemaLinks } from '../../../../chaos/services/schema-links.ts';
import { tableLinksOf } from '../../app/table-links.ts';
import { inEachDatabase, isOwn, rowsOf, type UseDatabase } from './databases.ts';

const mayUseData = `${isOwn('p.oid')} AND p.provolatile <> 'i'`;

const tableFacts = `
  SELECT c.relname::text AS name, '' AS parent, '' AS referred, CASE
      WHEN c.relkind <> 'r' OR c.relrowsecurity OR c.relhasrules
        OR EXISTS (SELECT FROM pg_inherits WHERE c.oid IN (inhrelid, inhparent)) THEN 'reads-more'
      WHEN EXISTS (SELECT FROM pg_trigger WHERE tgrelid = c.oid AND NOT tgisinternal) THEN 'writes-more'
      ELSE 'plain' END AS fact
    FROM pg_class c WHERE ${isOwn('c.oid')} AND c.relkind IN ('r', 'p', 'v', 'm', 'f')
  UNION ALL
  SELECT c.relname::text, parent.relname::text,
      CASE WHEN a.attgenerated = '' THEN a.attname::text ELSE '*' END,
      CASE WHEN k.confupdtype IN ('a', 'r') AND k.confdeltype IN ('a', 'r') THEN 'refers' ELSE 'cascades' END
    FROM pg_constraint k JOIN pg_class c ON c.oid = k.conrelid JOIN pg_class parent ON parent.oid = k.confrelid
    JOIN pg_attribute a ON a.attrelid = k.confrelid AND a.attnum = ANY (k.confkey)
  UNION ALL
  SELECT c.relname::text, '', '', 'writes-more'
    FROM pg_depend d JOIN pg_proc p ON d.refclassid = 'pg_proc'::regclass AND p.oid = d.refobjid
    JOIN pg_language l ON l.oid = p.prolang
    LEFT JOIN pg_attrdef a ON d.classid = 'pg_attrdef'::regclass AND a.oid = d.objid
    LEFT JOIN pg_constraint k ON d.classid = 'pg_constraint'::regclass AND k.oid = d.objid
    JOIN pg_class c ON c.oid IN (a.adrelid, k.conrelid)
    WHERE ${mayUseData} AND l.lanname <> 'c'
  UNION ALL
  SELECT c.relname::text, '',
      CASE WHEN a.attgenerated = '' AND i.indpred IS NULL THEN a.attname::text ELSE '*' END,
      CASE WHEN i.indisprimary AND i.indnatts = 1 AND a.atttypid = ANY ('{int2,int4,int8,uuid,text,varchar}'::regtype[])
        AND a.attcollation NOT IN (SELECT oid FROM pg_collation WHERE NOT collisdeterministic)
        THEN 'key' ELSE 'unique' END
    FROM pg_index i JOIN pg_class c ON c.oid = i.indrelid CROSS JOIN unnest(i.indkey::int2[]) AS part (attnum)
    LEFT JOIN pg_attribute a ON (a.attrelid, a.attnum) = (c.oid, part.attnum)
    WHERE ${isOwn('c.oid')} AND c.relkind = 'r' AND (i.indisunique OR i.indisexclusion)
  UNION ALL
  SELECT p.proname::text, '', '', 'function' FROM pg_proc p WHERE ${mayUseData}`;

const statefulBuiltIn =
  /^(?:(?:next|curr|last|set)val$|pg_|txid_|lo_|lo(?:read|write)$)|_to_xml|^ts_stat$/;

export async function readPostgresLinks(use: UseDatabase): Promise<SchemaLinks> {
  const rows = (await inEachDatabase(use, (client) => rowsOf(client, tableFacts))).flat();
  const functions = new Set(rows.flatMap(({ name, fact }) => (fact === 'function' ? [name] : [])));
  return {
    tables: tableLinksOf(rows.filter(({ fact }) => fact !== 'function')),
    isStateful: (name) => functions.has(name) || statefulBuiltIn.test(name),
    isolatesWrites: true,
    locksOnlyKeys: true,
  };
}

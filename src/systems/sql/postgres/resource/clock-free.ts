/**
 * Asks the server whether statements are independent of its clock. It parses them, and its catalog
 * describes each function and type that they resolve to. Whatever it cannot describe may read the clock.
 */
import type { WorkSession } from '../../../../chaos/services/work-database.ts';
import { DatabaseError } from '../client/connection.ts';

/** Lower object IDs belong to PostgreSQL itself. */
const firstUserOid = 16_384;

/** The parse trees of the statements, and of all that a statement can reach without naming it. */
const trees = `SELECT prosqlbody::text AS tree FROM pg_proc WHERE pronamespace = pg_my_temp_schema()
  UNION ALL SELECT adbin::text FROM pg_attrdef
  UNION ALL SELECT conbin::text FROM pg_constraint WHERE oid >= ${firstUserOid}
  UNION ALL SELECT typdefaultbin::text FROM pg_type WHERE oid >= ${firstUserOid}
  UNION ALL SELECT concat(ev_qual, ' ', ev_action) FROM pg_rewrite WHERE oid >= ${firstUserOid}
  UNION ALL SELECT concat(polqual, ' ', polwithcheck) FROM pg_policy`;

/** These are not immutable, but their results do not depend on the time. */
const clockFreeFunctions = String.raw`^(nextval|gen_random_uuid|pg_(try_)?advisory_\w+)$`;
/** Dates and times are missing, because the text 'now' is one. So are ranges and rows, which can contain them. */
const clockFreeCategories = "'B', 'E', 'I', 'N', 'P', 'S', 'T', 'U', 'V', 'X', 'Z'";

const possibleClocks = String.raw`WITH field AS (
    SELECT DISTINCT found[1] AS name, found[2]::oid AS id FROM (${trees}) AS trees,
      regexp_matches(tree, ':(\w*funcid|\w*fnoid|\w*type|\w*typeid|typeId|relid) (\d+)', 'g') AS found
  )
  SELECT FROM pg_proc WHERE oid >= ${firstUserOid} AND pronamespace <> pg_my_temp_schema()
  UNION ALL SELECT FROM field JOIN pg_proc ON oid = id
    WHERE name ~ '(funcid|fnoid)$' AND provolatile <> 'i' AND proname !~ '${clockFreeFunctions}'
  UNION ALL SELECT FROM field JOIN pg_type own ON own.oid = id
    LEFT JOIN pg_type element ON element.oid = own.typelem AND own.typcategory = 'A'
    WHERE name ~ 'type' AND coalesce(element.typcategory, own.typcategory) NOT IN (${clockFreeCategories})
  UNION ALL SELECT FROM field WHERE name = 'relid' AND id > 0 AND id < ${firstUserOid}`;

/** Runs none of the statements, and closes the session. */
export async function isClockFree(
  statements: readonly string[],
  session: WorkSession,
): Promise<boolean> {
  try {
    await session.begin();
    for (const [at, statement] of statements.entries())
      await session.run([
        `CREATE FUNCTION pg_temp.statement_${at}() RETURNS void BEGIN ATOMIC ${statement}\n; END`,
      ]);
    return (await session.run([possibleClocks])).rowCount === 0;
  } catch (error) {
    // Such a function cannot contain SET or CALL, and requires PostgreSQL 14.
    if (error instanceof DatabaseError) return false;
    throw error;
  } finally {
    await session.close();
  }
}

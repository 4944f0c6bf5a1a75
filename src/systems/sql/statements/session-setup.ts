/** Recognizes the statements with which drivers and ORMs prepare or check a session. */
import type { StatementFacts, TableMention } from './statement-facts.ts';

const sessionFunction =
  /^(?:version|database|schema|user|current_(?:schemas?|database|setting|user)|set_config|connection_id|pg_backend_pid|pg_is_in_recovery|cast|convert|convert_tz|concat|replace|coalesce|nullif|ifnull|if|lower|upper|varchar|char|timediff|timezone|like_escape|similar_to_escape)$/;
const catalogFunction =
  /^(?:pg_get_\w+|pg_\w+_is_visible|has_\w+_privilege|to_reg\w+|format_type|(?:obj|col)_description|quote_ident|unnest|generate_(?:series|subscripts)|(?:array|string|json|jsonb)_agg|array_(?:upper|length|to_string)|group_concat|count|min|max|row_number)$/;

const catalogSchema = /^(?:pg_catalog|information_schema)$/;
const catalogTable =
  /^pg_(?:type|class|namespace|attribute|attrdef|proc|enum|range|index|indexes|constraint|description|settings|database|extension|collation|tables|views|roles|am|depend|inherits|timezone_names)$/;
/** Catalog tables that show locks or user data. */
const revealingTable = /lock|largeobject/;

/** Whether a statement touches neither user data nor a lock. */
export function isSetup({
  staysInSession,
  tables,
  calls,
  callsInSchema,
  isUnsure,
}: StatementFacts): boolean {
  return (
    staysInSession === true &&
    isUnsure !== true &&
    callsInSchema !== true &&
    tables.every(isCatalog) &&
    calls.every((name) => sessionFunction.test(name) || catalogFunction.test(name))
  );
}

function isCatalog({ schema, object, isDerived = false }: TableMention): boolean {
  const isBuiltIn = schema === undefined ? catalogTable.test(object) : catalogSchema.test(schema);
  return isDerived || (isBuiltIn && !revealingTable.test(object));
}

/** Recognizes the statements with which drivers and ORMs prepare or check a session. */
import { callsIn } from './statement.ts';

const setupVerb =
  /^(?:set|reset|show|use|discard|deallocate|describe|desc|(?:un)?listen|select|with)\b/;
/** These reach beyond the session, or check deferred constraints on user data. */
const notSetup =
  /^set (?:password|default role|statement|constraints)\b|^set\b.*\b(?:global|persist|persist_only)\b|^reset (?:master|slave|replica|binary|persist)\b|^select\b.*(?<!@)@\w|^(?:select|with)\b.*\b(?:insert|update|delete|merge|into|share|table)\b/;

const keywordBeforeParenthesis =
  /^(?:select|from|join|lateral|where|and|or|not|in|on|as|any|all|exists|over|using|case|when|then|else|by|union|distinct|array|filter)$/;
const sessionFunction =
  /^(?:version|database|schema|user|current_(?:schemas?|database|setting|user)|set_config|connection_id|pg_backend_pid|pg_is_in_recovery|cast|convert|convert_tz|concat|replace|coalesce|nullif|ifnull|if|lower|upper|varchar|char|timediff)$/;
const catalogFunction =
  /^(?:pg_get_\w+|pg_\w+_is_visible|has_\w+_privilege|to_reg\w+|format_type|(?:obj|col)_description|quote_ident|unnest|generate_(?:series|subscripts)|(?:array|string|json|jsonb)_agg|array_(?:upper|length|to_string)|group_concat|count|min|max|row_number)$/;

const catalogTable =
  /^(?:dual|(?:pg_catalog|information_schema)\.\w+|pg_(?:type|class|namespace|attribute|attrdef|proc|enum|range|index|indexes|constraint|description|settings|database|extension|collation|tables|views|roles|am|depend|inherits|timezone_names))$/;
/** Catalog tables that show locks or user data. */
const revealingTable = /lock|largeobject/;

/** Whether a normalized statement, or each of several, touches neither user data nor a lock. */
export function isSetup(statements: string): boolean {
  return statements
    .toLowerCase()
    .replace(/["`]/g, '')
    .split(/; ?/)
    .every((one) => setupVerb.test(one) && !notSetup.test(one) && usesOnlyCatalog(one));
}

function usesOnlyCatalog(statement: string): boolean {
  // A common table expression may have the name of the user table that it reads.
  const ownNames = [...statement.matchAll(/(\w+) as \((?![^)]*\b\1\b)/g)].map(([, name]) => name);
  // In SHOW COLUMNS FROM t, only the definition of the table is read.
  const sources = statement.startsWith('show') ? [] : sourcesOf(statement);
  return (
    sources.every(
      (name) => ownNames.includes(name) || (catalogTable.test(name) && !revealingTable.test(name)),
    ) &&
    callsIn(statement).every(
      (name) =>
        keywordBeforeParenthesis.test(name) ||
        sessionFunction.test(name) ||
        catalogFunction.test(name),
    )
  );
}

/** The tables in every FROM clause. */
function sourcesOf(statement: string): readonly string[] {
  const words: readonly string[] = statement.match(/[(),]|[^\s(),]+/g) ?? [];
  const sources: string[] = [];
  /** For each open parenthesis, innermost first: whether a FROM clause continues in it. */
  const inFrom = [false];
  let expectsSource = false;
  for (const [index, word] of words.entries()) {
    if (word === '(') inFrom.unshift(expectsSource);
    else if (word === ')') inFrom.shift();
    else if (/^(?:select|where|group|order|having|limit|union)$/.test(word)) inFrom[0] = false;
    else if (word === 'from') inFrom[0] = true;
    else if (expectsSource && words[index + 1] !== '(') sources.push(word);
    expectsSource =
      /^(?:from|join|straight_join)$/.test(word) || (/^[(,]$/.test(word) && inFrom[0] === true);
  }
  return sources;
}

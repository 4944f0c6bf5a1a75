/** Decides whether a waiting statement is known to lose no data. Any other statement may. */
import { isTransactional } from '../statements/statement.ts';

/** Both servers report this much of a statement. A cut may fall before a character of four bytes. */
const reportedBytes = 1020;

const lockCall = /\b(?:pg_(?:try_)?advisory_\w+|get_lock|hashtext\w*) ?\(/g;
const additive =
  /^(?:insert|create (?!or replace)|comment on|grant|refresh materialized|(?:autovacuum: )?(?:vacuum|analyze)|reindex|cluster|optimize|flush|copy .* to stdout)\b/;
const equality = String.raw`[\w."\x60*]+ ?= ?\?`;
const keyedUpdate = new RegExp(
  `^update .* where (?:${equality}|\\(${equality}\\))(?: and [^()]*| returning .*)?$`,
);
const alterTable = /^alter (?:online )?table (?:if exists )?(?:only )?\S+ (.*)/;
const additiveAction =
  /^ ?(?:add|validate|algorithm|lock|alter (?:column )?\S+ (?:set|drop) (?:default|not null))\b/;

/**
 * @param reported the text as the server reports it, or null if it is hidden
 * @param normalized the same text without values and comments
 */
export function losesNothing(reported: string | null, normalized: string | null): boolean {
  if (reported === null || normalized === null) return false;
  const isWhole = Buffer.byteLength(reported) < reportedBytes;
  return normalized
    .toLowerCase()
    .split(/; ?/)
    .every(
      (one) =>
        onlyReadsOrLocks(one) ||
        additive.test(one) ||
        (isWhole && ((keyedUpdate.test(one) && !one.includes(' or ')) || onlyAdds(one))),
    );
}

function onlyReadsOrLocks(statement: string): boolean {
  // MariaDB's SET STATEMENT … FOR and BEGIN NOT ATOMIC contain another statement.
  if (/^(?:set statement|begin not)\b/.test(statement)) return false;
  return isTransactional(statement.replace(/^do (?=get_lock)/, 'select ').replace(lockCall, '('));
}

function onlyAdds(statement: string): boolean {
  const [, actions] = alterTable.exec(statement) ?? [];
  // A comma in parentheses separates no actions.
  return actions?.split(/,(?![^(]*\))/).every((one) => additiveAction.test(one)) === true;
}

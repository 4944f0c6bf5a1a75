/** Finds the databases and schemas that the user's code names. A match only widens the check before a write. */
import type { Writers } from '../../../chaos/services/server-contents.ts';

/** A shell or a program may have escaped them. */
const quotes = String.raw`[\\"'\x60]*`;
/** White space, and the comments in which mysqldump puts optional words. */
const space = String.raw`(?:\s|/\*M?!\d*|\*/|/\*[^*]*\*/)`;
const wordEnd = String.raw`(?![\w$-])`;

const useStatement = String.raw`\buse${space}*`;
/** In a comment, or in an import of PHP or Rust, more words follow. */
const useEnd = String.raw`${wordEnd}(?![\\.:]\w|::|[ \t]+[a-z])`;
const databaseStatement = String.raw`\b(?:create|replace|alter|drop)${space}+(?:database|schema)${space}*(?:if${space}+(?:not${space}+)?exists${space}*)?`;
const writeStatement = String.raw`\b(?:into|update|table|truncate|exists|delete\s+from)\s+`;
const qualifiedTable = String.raw`${quotes}\s*\.\s*[\w$"\x60\\]`;

/** What precedes the database in a URL, in a setting, or in the arguments of a client. */
const connection = [
  String.raw`\\c(?:onnect)?\s+`,
  String.raw`\b(?:dbname|(?:pg|mysql_)?database)${quotes}\s*[=:]\s*`,
  String.raw`(?<!\S)(?:-d|--dbname|--database)\s*`,
  String.raw`(?:\b(?:postgres(?:ql)?|mysql|mariadb)://[^\s/]*|\.hosts\}|\.port\})/`,
  String.raw`(?<!import )\b(?:psql|dropdb|mysql|mariadb|mysqladmin|mariadb-admin|mysqlimport)[ \t](?:[^\n|;&]{0,400}[ \t])?`,
].join('|');

/** Whether the name occurs as a word in SQL that runs on the server, or in a step. */
export function namesSchema(writers: Writers, name: string): boolean {
  return (
    occurs(stepTexts(writers), '', name, wordEnd) ||
    occurs(writers.program, writeStatement, name, qualifiedTable)
  );
}

/** The program gets its address from the test, so the addresses in its text are only defaults. */
export function selectsDatabase(writers: Writers, name: string): boolean {
  const all = [...stepTexts(writers), ...writers.program];
  return (
    occurs(all, useStatement, name, useEnd) ||
    occurs(all, databaseStatement, name, wordEnd) ||
    occurs(stepTexts(writers), connection, name, wordEnd)
  );
}

/** Whether the name qualifies a table, as in `shop.orders`. Outside SQL, most dots have another meaning. */
export function qualifiesTable(writers: Writers, name: string): boolean {
  return (
    occurs(writers.scripts, String.raw`(?:^|[\s,(=\x60]|\*/)(?!')`, name, qualifiedTable) ||
    occurs([...stepTexts(writers), ...writers.program], writeStatement, name, qualifiedTable)
  );
}

function stepTexts({ scripts, commands, commandFiles }: Writers): readonly string[] {
  return [...scripts, ...commands, ...commandFiles];
}

/** The lookbehind is tried only where the name occurs, which keeps the search of a large dump fast. */
function occurs(texts: readonly string[], before: string, name: string, after: string): boolean {
  const word = name.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&');
  const start = String.raw`(?:${before})${quotes}(?<![\w$])`;
  const pattern = new RegExp(`${word}(?=${after})(?<=${start}${word})`, 'i');
  return texts.some((text) => pattern.test(text));
}

/** Runs an SQL script on MySQL or MariaDB, including the output of mysqldump. */
import { bytesOf } from '../../../../base/platform/files/byte-text.ts';
import type { SendSql } from '../../app/read-tables.ts';
import { syntax as sqlSyntax } from '../backend/syntax.ts';
import {
  errorAt,
  SqlScript,
  type DatabaseAction,
  type Statement,
  type ScriptSyntax,
} from '../../app/script.ts';

const lineComment = String.raw`#.*|--(?!\S).*`;
export const syntax: ScriptSyntax = {
  // `/*!` contains a statement. `/*M!999999` is a command for the client.
  blank: new RegExp(String.raw`[\s;]+|${lineComment}|\/\*(?!!|M!(?!999999))[^]*?\*\/`, 'y'),
  opaque: String.raw`${lineComment}|\/\*(?!M?!)[^]*?\*\/|'[^'\\]*(?:\\[^][^'\\]*)*'|"[^"\\]*(?:\\[^][^"\\]*)*"|\x60[^\x60]*\x60`,
};

/** Without DELIMITER, only the server can tell where such a statement ends. */
const compound =
  /(?=create\b[^;(]*\b(?:procedure|function|trigger|event)\b[^;]*\b(?:begin|then|loop)\b|begin\s+not\s+atomic|if\b|for\b|while\b)/iy;
/** The definer may not exist here, and then a trigger or view would fail when it is used. */
const definer = /\bDEFINER\s*=\s*(?:`[^`]*`|'[^']*')@(?:`[^`]*`|'[^']*')/;
const replication = /^SET @@(?:GLOBAL\.GTID_PURGED|SESSION\.SQL_LOG_BIN)\b/i;
const name = String.raw`(?:\x60((?:[^\x60]|\x60\x60)+)\x60|["']([^"']+)["']|([-\w$\x80-\uFFFF]+))`;
const databaseStatement = new RegExp(
  String.raw`^\s*(use|create|drop)\b(?:(?<=use)|(?:\s+or\s+replace)?\s+(?:database|schema)\b(?:\s+if(?:\s+not)?\s+exists\b)?)\s*${name}`,
  'i',
);
/** As in the mysql client, a line with only `USE name` needs no delimiter. */
const useLine = new RegExp(String.raw`use[ \t]+${name}(?=[ \t]*(?:${lineComment})?\r?\n)`, 'iy');
/** More than the keywords and the name of a database take. */
const headChars = 400;

export function* statementsOf(text: string): Iterable<Statement> {
  const script = new SqlScript(text, syntax);
  let delimiter = ';';
  for (let line = script.next(); line !== undefined; line = script.next()) {
    const chosen = script.take(/delimiter[ \t]+(\S+)/iy)?.[1];
    if (chosen !== undefined) delimiter = chosen;
    else if (delimiter === ';' && script.take(compound) !== undefined)
      yield { line, text: script.takeUntil(/^(?=delimiter[ \t])/gim) };
    else {
      const text = script.take(useLine)?.[0] ?? script.takeStatement(delimiter);
      yield { line, text, database: databaseActionOf(text) };
    }
  }
}

function databaseActionOf(text: string): DatabaseAction | undefined {
  const head = text.slice(0, headChars).replaceAll(/\/\*M?!\d*|\/\*[^]*?\*\/|\*\//g, ' ');
  const [start = '', verb, backQuoted, quoted, bare = ''] = databaseStatement.exec(head) ?? [];
  if (verb === undefined) return undefined;
  // The server reports any other words after the name.
  if (/use/i.test(verb) && head.slice(start.length).trim() !== '') return undefined;
  return {
    action: /use/i.test(verb) ? 'select' : /drop/i.test(verb) ? 'drop' : 'create',
    name: bytesOf(backQuoted?.replaceAll('``', '`') ?? quoted ?? bare).toString(),
  };
}

export interface ScriptServer {
  readonly isMariaDb: boolean;
  /** On a temporary server: the database of the URL, which exists before a script creates it. */
  readonly givenDatabase: string | undefined;
}

export async function runScript(
  send: SendSql,
  script: string,
  { isMariaDb, givenDatabase }: ScriptServer,
): Promise<void> {
  for (const { text, line, database } of statementsOf(script)) {
    if (text.trim() === '' || replication.test(text)) continue;
    const statement = portable(text, isMariaDb);
    try {
      if (database?.action === 'create' && database.name === givenDatabase)
        await createGiven(send, statement, database.name);
      // The client also accepts names that the server does not, such as my-shop without quotes.
      else if (database?.action === 'select') await send(`USE ${sqlSyntax.quote(database.name)}`);
      else await send(statement);
    } catch (error) {
      throw errorAt(line, error);
    }
  }
  await send('COMMIT');
}

function portable(text: string, isMariaDb: boolean): string {
  if (/^(?:insert|replace|update)\b/i.test(text)) return text;
  const withoutDefiner = text.replace(definer, '');
  return isMariaDb ? withMariaDbCollations(withoutDefiner) : withoutDefiner;
}

/** An empty database is replaced, so that it gets the character set of the statement. */
async function createGiven(send: SendSql, statement: string, database: string): Promise<void> {
  const literal = `X'${Buffer.from(database).toString('hex')}'`;
  const [before] = await send(`SELECT DATABASE() AS selected,
    EXISTS (SELECT 1 FROM information_schema.TABLES WHERE TABLE_SCHEMA = ${literal})
    OR EXISTS (SELECT 1 FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA = ${literal}) AS filled`);
  if (before?.['filled'] === '1' && !/^create\s+or\b/i.test(statement)) return;
  await send(`DROP DATABASE IF EXISTS ${sqlSyntax.quote(database)}`);
  await send(statement);
  await send(`USE ${sqlSyntax.quote(before?.['selected'] ?? database)}`);
}

/** MariaDB before 11.4 lacks the default collation of MySQL 8. */
function withMariaDbCollations(text: string): string {
  return text.replaceAll(/\butf8mb4_0900_(\w+)/g, (_, variant: string) =>
    variant.endsWith('ci') ? 'utf8mb4_unicode_520_ci' : 'utf8mb4_bin',
  );
}

/** Runs an SQL script on MySQL or MariaDB, including the output of mysqldump. */
import { errorAt, SqlScript, type Statement, type ScriptSyntax } from '../../app/script.ts';

const lineComment = String.raw`#.*|--(?!\S).*`;
const syntax: ScriptSyntax = {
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

export function* statementsOf(text: string): Iterable<Statement> {
  const script = new SqlScript(text, syntax);
  let delimiter = ';';
  for (let line = script.next(); line !== undefined; line = script.next()) {
    const chosen = script.take(/delimiter[ \t]+(\S+)/iy)?.[1];
    if (chosen !== undefined) delimiter = chosen;
    else if (delimiter === ';' && script.take(compound) !== undefined)
      yield { line, text: script.takeUntil(/^(?=delimiter[ \t])/gim) };
    else yield { line, text: script.takeStatement(delimiter) };
  }
}

export async function runScript(
  send: (sql: string) => Promise<unknown>,
  script: string,
  isMariaDb: boolean,
): Promise<void> {
  for (const { text, line } of statementsOf(script)) {
    if (text.trim() === '' || replication.test(text)) continue;
    const isData = /^(?:insert|replace|update)\b/i.test(text);
    const portable = isData ? text : text.replace(definer, '');
    await send(isMariaDb && !isData ? withMariaDbCollations(portable) : portable).catch(
      (error: unknown) => {
        throw errorAt(line, error);
      },
    );
  }
  await send('COMMIT');
}

/** MariaDB before 11.4 lacks the default collation of MySQL 8. */
function withMariaDbCollations(text: string): string {
  return text.replaceAll(/\butf8mb4_0900_(\w+)/g, (_, variant: string) =>
    variant.endsWith('ci') ? 'utf8mb4_unicode_520_ci' : 'utf8mb4_bin',
  );
}

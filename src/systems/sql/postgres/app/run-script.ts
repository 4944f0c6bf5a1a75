/** Runs an SQL script on PostgreSQL, including the plain output of pg_dump. */
import { systemCode } from '../../../../base/domain/errors.ts';
import {
  errorAt,
  lineBreaksIn,
  SqlScript,
  type DatabaseAction,
  type Statement,
  type ScriptSyntax,
} from '../../app/script.ts';
import { DatabaseError, type PostgresConnection } from '../client/connection.ts';
import type { UseDatabase } from './databases.ts';

interface CopyStatement extends Statement {
  /** The rows after `COPY … FROM stdin`. */
  readonly data: string | undefined;
}

const blockComment = String.raw`\/\*(?:\/\*[^]*?\*\/|[^])*?\*\/`;
export const syntax: ScriptSyntax = {
  blank: new RegExp(String.raw`[\s;]+|--.*|${blockComment}`, 'y'),
  opaque: [
    String.raw`--.*|${blockComment}|(?<!\w)[Ee]'[^'\\]*(?:(?:\\[^]|'')[^'\\]*)*'|'[^']*'|"[^"]*"`,
    String.raw`(?<![\w$])(?<tag>\$(?:[A-Za-z_]\w*)?\$)[^]*?\k<tag>`,
  ].join('|'),
};

/** These change only what psql prints, or whether it continues after an error. pg_dump sets the encoding to connect. */
const harmlessCommand =
  /^(?:restrict|unrestrict|q?echo|timing|pset|encoding (?:SQL_ASCII|UTF8)|set (?:ON_ERROR_STOP|QUIET|ECHO))\b/;
const outsideTransaction =
  /^(?:vacuum|reindex|(?:create|drop) +(?:unique +)?index +concurrently|(?:create|drop) +(?:database|tablespace|subscription)|alter +system|alter +type\b[^]*\badd +value)\b/i;
/** A dump names the roles of its own server, and the settings of its own version. */
const aboutAnotherServer =
  /^(?:grant|revoke|alter default privileges|create user mapping|comment on policy|alter\b[^]*\bowner to|set (?:session authorization|transaction_timeout))\b/i;
const roleName = String.raw`(?:"[^"]*"|[^\s",;]+)`;
const policyRoles = new RegExp(
  String.raw`^(create\s+policy\s[^(]*\sto\s+)(${roleName}(?:\s*,\s*${roleName})*)`,
  'i',
);
const unknownObject = ['42704', '22023'];
const databaseStatement =
  /^(create|drop)\s+database\s+(?:if\s+exists\s+)?(?:"((?:[^"]|"")+)"|([^\s(]+))/i;
/** pg_dump writes the first form for a name with special characters. */
const connectCommand =
  /^c(?:onnect)?\s+(?:-reuse-previous=on\s+"dbname='(.+)'"|"((?:[^"=]|"")+)"|'([^'=]+)'|(\w[^\s;=:]*))[\s;]*$/;
const emptyDatabase = `DO $$ DECLARE name text; BEGIN
  FOR name IN SELECT nspname FROM pg_namespace WHERE nspname !~ '^(pg_|information_schema$)' LOOP
    EXECUTE format('DROP SCHEMA IF EXISTS %I CASCADE', name);
  END LOOP; END $$; CREATE SCHEMA public; GRANT USAGE ON SCHEMA public TO PUBLIC`;

export function* statementsOf(text: string): Iterable<CopyStatement> {
  const script = new SqlScript(text, syntax);
  for (let line = script.next(); line !== undefined; line = script.next()) {
    const command = script.take(/\\(.*)/y)?.[1];
    if (command !== undefined) {
      if (!harmlessCommand.test(command))
        yield { text: '', line, data: undefined, database: connectionOf(command, line) };
      continue;
    }
    const statement = script.takeStatement(
      ';',
      (start) =>
        !/^create\b[^$']*\bbegin\s+atomic\b/i.test(start) || /(?:;|atomic)\s*end\s*$/i.test(start),
    );
    const isCopy = /^copy\b[^]*\bfrom\s+stdin\b/i.test(statement);
    if (isCopy) script.takeUntil(/\n/g);
    const data = isCopy ? script.takeUntil(/^\\\.\r?$/gm) : undefined;
    yield { text: statement, line, data, database: databaseActionOf(statement) };
  }
}

function connectionOf(command: string, line: number): DatabaseAction {
  const [whole, inOptions, double, single, bare = ''] = connectCommand.exec(command) ?? [];
  if (whole === undefined) {
    const name = command.split(/\s/, 1).join('');
    const limit = /^c(?:onnect)?$/.test(name)
      ? 'takes only the name of a database'
      : 'is not supported';
    throw errorAt(line, `the psql command "${name}" ${limit}. Change it, or run psql as a command`);
  }
  const quoted = inOptions?.replaceAll(/\\(.)/g, '$1') ?? double;
  return { action: 'select', name: quoted?.replaceAll('""', '"') ?? single ?? bare };
}

function databaseActionOf(text: string): DatabaseAction | undefined {
  const [, verb, quoted, bare = ''] = databaseStatement.exec(text) ?? [];
  if (verb === undefined) return undefined;
  const name = quoted?.replaceAll('""', '"') ?? bare.toLowerCase();
  return { action: /drop/i.test(verb) ? 'drop' : 'create', name };
}

/** @param givenDatabase on a temporary server: the database of the URL, which exists before a script creates it */
export async function runScript(
  use: UseDatabase,
  script: string,
  givenDatabase: string | undefined,
): Promise<void> {
  const sessions: { start?: Statement; statements: CopyStatement[] }[] = [{ statements: [] }];
  for (const statement of statementsOf(script)) {
    const { database, line } = statement;
    if (database?.action === 'select') {
      if (givenDatabase === undefined)
        throw errorAt(
          line,
          'the psql command "connect" works only on a temporary server. Dump without --create',
        );
      sessions.push({ start: statement, statements: [] });
    } else if (database === undefined || database.name !== givenDatabase)
      sessions.at(-1)?.statements.push(statement);
    // fencepost stays connected to that database, so it is emptied instead.
    else if (database.action === 'drop')
      sessions.push(
        { statements: [{ text: emptyDatabase, line, data: undefined }] },
        { ...sessions.at(-1), statements: [] },
      );
  }
  for (const { start, statements } of sessions) {
    await use(start?.database?.name, (client) => runStatements(client, statements)).catch(
      (error: unknown) => {
        throw start !== undefined && systemCode(error, '') === 'target-unreachable'
          ? errorAt(start.line, error)
          : error;
      },
    );
  }
}

/** One transaction, unless the script has its own or a statement that forbids one. */
async function runStatements(
  client: PostgresConnection,
  statements: readonly CopyStatement[],
): Promise<void> {
  if (!statements.some((one) => outsideTransaction.test(one.text))) await client.query('BEGIN');
  for (const { text, data, line } of statements) {
    try {
      if (aboutAnotherServer.test(text)) await runIfKnown(client, text);
      else if (policyRoles.test(text)) await createPolicy(client, text);
      else if (data === undefined) await client.query(text);
      else await client.copyIn(text, data);
    } catch (error) {
      const position = error instanceof DatabaseError ? Number(error.position ?? 0) : 0;
      throw errorAt(line + lineBreaksIn(text.slice(0, position)), error);
    }
  }
  await client.query('COMMIT');
}

/** Omits the roles that do not exist here, and the policy if it has no other. */
async function createPolicy(client: PostgresConnection, text: string): Promise<void> {
  const named = policyRoles.exec(text)?.[2]?.match(new RegExp(roleName, 'g'));
  const { rows } = await client.query<{ name: string }>(
    `SELECT name FROM unnest($1::text[]) AS name
      WHERE name ~* '^(public|current_role|(current|session)_user)$' OR to_regrole(name) IS NOT NULL`,
    [named],
  );
  const known = rows.map(({ name }) => name).join(', ');
  if (known !== '')
    await client.query(text.replace(policyRoles, (_, start: string) => start + known));
}

async function runIfKnown(client: PostgresConnection, text: string): Promise<void> {
  const inTransaction = await client.query('SAVEPOINT fencepost').then(
    () => true,
    () => false,
  );
  try {
    await client.query(text);
  } catch (error) {
    if (!unknownObject.includes(systemCode(error, ''))) throw error;
    if (inTransaction) await client.query('ROLLBACK TO fencepost');
  }
  if (inTransaction) await client.query('RELEASE fencepost');
}

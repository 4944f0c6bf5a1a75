/** Runs an SQL script on PostgreSQL, including the plain output of pg_dump. */
import { systemCode } from '../../../../domain/errors.ts';
import {
  errorAt,
  lineBreaksIn,
  SqlScript,
  type Statement,
  type ScriptSyntax,
} from '../../app/script.ts';
import { DatabaseError, type PostgresConnection } from '../client/connection.ts';

interface CopyStatement extends Statement {
  /** The rows after `COPY … FROM stdin`. */
  readonly data: string | undefined;
}

const blockComment = String.raw`\/\*(?:\/\*[^]*?\*\/|[^])*?\*\/`;
const syntax: ScriptSyntax = {
  blank: new RegExp(String.raw`[\s;]+|--.*|${blockComment}`, 'y'),
  opaque: [
    String.raw`--.*|${blockComment}|(?<!\w)[Ee]'[^'\\]*(?:(?:\\[^]|'')[^'\\]*)*'|'[^']*'|"[^"]*"`,
    String.raw`(?<![\w$])(?<tag>\$(?:[A-Za-z_]\w*)?\$)[^]*?\k<tag>`,
  ].join('|'),
};

/** These change only what psql prints, or whether it continues after an error. */
const harmlessCommand =
  /^(?:restrict|unrestrict|q?echo|timing|pset|set (?:ON_ERROR_STOP|QUIET|ECHO))\b/;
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

export function* statementsOf(text: string): Iterable<CopyStatement> {
  const script = new SqlScript(text, syntax);
  for (let line = script.next(); line !== undefined; line = script.next()) {
    const command = script.take(/\\(.*)/y)?.[1];
    if (command !== undefined) {
      if (harmlessCommand.test(command)) continue;
      const name = command.split(/\s/, 1).join('');
      throw errorAt(
        line,
        `the psql command "${name}" is not supported. Dump without --create, or run psql as a command`,
      );
    }
    const statement = script.takeStatement(
      ';',
      (start) =>
        !/^create\b[^$']*\bbegin\s+atomic\b/i.test(start) || /(?:;|atomic)\s*end\s*$/i.test(start),
    );
    const isCopy = /^copy\b[^]*\bfrom\s+stdin\b/i.test(statement);
    if (isCopy) script.takeUntil(/\n/g);
    yield { text: statement, line, data: isCopy ? script.takeUntil(/^\\\.\r?$/gm) : undefined };
  }
}

/** One transaction, unless the script has its own or a statement that forbids one. */
export async function runScript(client: PostgresConnection, script: string): Promise<void> {
  const statements = [...statementsOf(script)];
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
  // A script may change the settings of its session, as pg_dump does, or those of every new one.
  await client.end();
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

/** Moves the contents of a database into another one. MySQL and MariaDB cannot rename a database. */
import type { SendSql } from '../../app/read-tables.ts';
import { syntax } from '../backend/syntax.ts';

/** RENAME TABLE cannot move these. Functions come first, because views may call them. */
const definedObjects = [
  'ROUTINE_TYPE AS kind, ROUTINE_NAME AS name FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA = DATABASE()',
  "'VIEW' AS kind, TABLE_NAME AS name FROM information_schema.VIEWS WHERE TABLE_SCHEMA = DATABASE()",
  "'TRIGGER' AS kind, TRIGGER_NAME AS name FROM information_schema.TRIGGERS WHERE TRIGGER_SCHEMA = DATABASE() ORDER BY ACTION_ORDER",
  "'EVENT' AS kind, EVENT_NAME AS name FROM information_schema.EVENTS WHERE EVENT_SCHEMA = DATABASE()",
];
const tables = `SELECT TABLE_NAME AS name FROM information_schema.TABLES
  WHERE TABLE_SCHEMA = DATABASE() AND TABLE_TYPE <> 'VIEW'`;
/** MariaDB stores such a default with the name of the sequence's database. */
const sequenceDefaults = `SELECT TABLE_NAME AS name, COLUMN_NAME AS field, COLUMN_DEFAULT AS initial
  FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = DATABASE() AND COLUMN_DEFAULT LIKE '%nextval(\`%'`;

interface Definition {
  readonly drop: string;
  readonly create: string;
  readonly sqlMode: string;
}

/** @param send has selected `from`, which is left empty */
export async function moveDatabase(send: SendSql, from: string, to: string): Promise<void> {
  const [source, target] = [syntax.quote(from), syntax.quote(to)];
  const definitions = await readDefinitions(send);
  const defaults = await send(sequenceDefaults);
  const names = (await send(tables)).map(({ name }) => syntax.quote(name ?? ''));
  for (const { drop } of definitions) await send(drop);
  if (names.length > 0)
    await send(`RENAME TABLE ${names.map((name) => `${name} TO ${target}.${name}`).join()}`);
  await send(`USE ${target}`);
  const moved = (text: string): string => text.replaceAll(`${source}.`, () => `${target}.`);
  for (const { name, field, initial } of defaults) {
    const [table, column] = [name, field].map((one) => syntax.quote(one ?? ''));
    await send(`ALTER TABLE ${table} ALTER ${column} SET DEFAULT (${moved(initial ?? '')})`);
  }
  await createAll(
    send,
    definitions.map((one) => ({ ...one, create: moved(one.create) })),
  );
}

async function readDefinitions(send: SendSql): Promise<readonly Definition[]> {
  const definitions: Definition[] = [];
  for (const list of definedObjects) {
    for (const { kind, name } of await send(`SELECT ${list}`)) {
      const object = `${kind ?? ''} ${syntax.quote(name ?? '')}`;
      const [row = {}] = await send(`SHOW CREATE ${object}`);
      const [, create] = Object.entries(row).find(([key]) => /^(?:Create|SQL) /.test(key)) ?? [];
      const sqlMode = row['sql_mode'] ?? '';
      definitions.push({ drop: `DROP ${object}`, create: create ?? '', sqlMode });
    }
  }
  return definitions;
}

/** A view fails until the views that it reads exist. */
async function createAll(send: SendSql, definitions: readonly Definition[]): Promise<void> {
  const failed = new Map<Definition, unknown>();
  for (const one of definitions) {
    await send(`SET sql_mode = ${syntax.literal(one.sqlMode)}`);
    await send(one.create).catch((error: unknown) => failed.set(one, error));
  }
  if (failed.size === 0) return;
  if (failed.size === definitions.length) throw [...failed.values()][0];
  await createAll(send, [...failed.keys()]);
}

/** Moves the clock of a session. Routines, views, triggers and defaults follow it, but SYSDATE may not. */
import type { SendSql } from '../../app/read-tables.ts';

const storedCode = [
  "SELECT ROUTINE_NAME AS name, ROUTINE_DEFINITION AS code FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA <> 'sys'",
  'SELECT TABLE_NAME AS name, VIEW_DEFINITION AS code FROM information_schema.VIEWS WHERE TABLE_SCHEMA = DATABASE()',
  'SELECT EVENT_OBJECT_TABLE AS name, ACTION_STATEMENT AS code FROM information_schema.TRIGGERS WHERE TRIGGER_SCHEMA = DATABASE()',
  "SELECT TABLE_NAME AS name, COLUMN_DEFAULT AS code FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = DATABASE() AND COLUMN_DEFAULT <> ''",
];

/** A clock that was set stands still, so each statement sets it again. */
export function clockAhead(aheadMs: number): readonly string[] {
  return aheadMs === 0
    ? []
    : ['SET timestamp = DEFAULT', `SET timestamp = @@timestamp + ${aheadMs / 1000}`];
}

export async function findFixedClock(
  statements: readonly string[],
  send: SendSql,
): Promise<string | undefined> {
  await send('SET timestamp = 1000000000');
  const follows = await send('SELECT 1 FROM DUAL WHERE SYSDATE() = NOW()');
  await send('SET timestamp = DEFAULT');
  if (follows.length > 0) return undefined;
  const stored = [];
  for (const query of storedCode) stored.push(...(await send(query)));
  const reached = new Map(statements.map((code) => [code, 'a statement']));
  for (const [text, place] of reached) {
    // A definition is empty if the account may not read it.
    if (text === '' || /\bsysdate\b/i.test(text)) return place;
    const words = new Set(text.toLowerCase().match(/[\p{L}\w$]+/gu));
    for (const { name, code } of stored)
      if (typeof name === 'string' && words.has(name.toLowerCase())) reached.set(code ?? '', name);
  }
  return undefined;
}

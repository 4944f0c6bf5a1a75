import { expect, test } from 'vitest';
import { chaosCatalog } from '../../../../src/scenario-run/commands/catalog.ts';
import { toScenario } from '../../../../src/scenario-run/commands/run/scenario-files.ts';

const file = (sql: string, database = 'postgres') => `version: 1
name: queue
protocol: none
resource:
  kind: sql
  database: ${database}
  setup: queue.sql
  work:
    - ${sql}
    - - ${sql}
invariants:
  - sql:
      name: one
      rows: 0
      query: ${sql}
`;

test.each([
  [['>-', 'SELECT 1 FROM job -- still ours', 'WHERE id = 1'], 3],
  [['SELECT 1 FROM job', '-- still', '-- ours', 'WHERE id = 1'], 3],
  [["'SELECT 1 FROM job -- it''s ours", "WHERE id = 1'"], 3],
  [['|-', 'SELECT 1 FROM job -- still ours', 'WHERE id = 1'], 0],
  [['>-', 'SELECT 1 FROM job -- still ours', '  WHERE id = 1'], 0],
  [['>-', 'SELECT 1 FROM job', 'WHERE id = 1 -- still', '-- ours'], 0],
])('%j hides SQL in %i of three places', async (lines, count) => {
  const text = file(lines.join(`\n${' '.repeat(10)}`));
  for (const lineEnd of ['\n', '\r\n']) {
    const { resource } = toScenario(await chaosCatalog(), text.replaceAll('\n', lineEnd), 'q.yaml');
    expect(resource.work?.foldedComments).toHaveLength(count);
  }
});

test.each([
  ['mysql', 3],
  ['postgres', 0],
])('on %s, "#" hides SQL in %i of three places', async (database, count) => {
  const sql = ['>-', 'SELECT a # b', 'FROM job'].join(`\n${' '.repeat(10)}`);
  const { resource } = toScenario(await chaosCatalog(), file(sql, database), 'q.yaml');
  expect(resource.work?.foldedComments).toHaveLength(count);
});

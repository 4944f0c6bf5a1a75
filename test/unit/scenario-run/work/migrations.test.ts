import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { setupFiles, upPart } from '../../../../src/scenario-run/work/migrations.ts';
import { useStatementFiles } from '../../../helpers/own-statements.ts';

const fileOf = useStatementFiles();

test.each([
  [
    ['2_a.up.sql', '10_b.up.sql', '11_scale_down.sql'],
    ['2_a.down.sql', 'README.md'],
  ],
  [['V1__z.sql', 'V1_1__b.sql', 'V1.2__a.sql', 'V10__c.sql', 'R__views.sql'], ['U1__z.sql']],
  [['2024-01-01_a/up.sql', '2024-02-01_b/migration.sql'], ['2024-01-01_a/down.sql']],
])('a folder or glob runs %j, and not %j', (ups, others) => {
  const folder = dirname(fileOf({ work: [] }));
  for (const file of [...ups, ...others].map((name) => join(folder, 'db', name))) {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, '');
  }
  for (const path of ['db', 'db/**/*.sql'])
    expect(setupFiles(path, folder)).toEqual(ups.map((name) => `db/${name}`));
});

test.each([
  ['+goose Up', '+goose Down'],
  ['migrate:up', 'migrate:down transaction:false'],
  ['Up Migration', 'Down Migration\r'],
])('the part after "%s" keeps its lines', (up, down) => {
  expect(upPart(`-- ${down}\nDROP;\n-- ${up}\nCREATE;\n-- ${down}\nDROP;`)).toBe(
    `\n\n-- ${up}\nCREATE;\n\n`,
  );
});

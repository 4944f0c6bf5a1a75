import { expect, it } from 'vitest';
import { scriptDatabase } from '../../../src/systems/sql/app/script-database.ts';
import { statementsOf as mysql } from '../../../src/systems/sql/mysql/app/run-script.ts';
import { statementsOf as postgres } from '../../../src/systems/sql/postgres/app/run-script.ts';

const fill = 'CREATE TABLE t (n int);';

it.each([
  [[`CREATE DATABASE shop; USE shop; ${fill}`], 'shop'],
  [[`use\`my \`\`shop\`;${fill}`], 'my `shop'],
  [[`USE my-shop\r\n${fill}`], 'my-shop'],
  [[`USE shop -- the schema\n${fill}`], 'shop'],
  [[`USE shop ${fill} ${fill}`], undefined],
  [['CREATE DATABASE a; CREATE USER me', `USE a; ${fill} USE b; ${fill}`], 'a'],
  [[`USE mysql; UPDATE user SET a = 1; USE shop; ${fill}`], 'shop'],
  [[fill, `USE audit; ${fill}`], undefined],
  [[`USE audit; ${fill} USE app; ${fill}`], undefined],
  [[`-- USE a;\nINSERT INTO t VALUES ('; USE b;'); USE c; ${fill}`], undefined],
])('finds the MySQL database of %j', (scripts, name) => {
  expect(scriptDatabase('mysql://db/app', scripts.map(mysql), /^mysql$/)).toBe(name);
});

it.each([
  ['\\c shop;', 'shop'],
  ['\\connect "My ""shop"', 'My "shop'],
  [`\\encoding SQL_ASCII\n\\connect -reuse-previous=on "dbname='it\\'s'"`, "it's"],
  ['\\connect postgres\nCREATE DATABASE shop;\n\\connect shop\r', 'shop'],
])('finds the PostgreSQL database of %j', (start, name) => {
  expect(
    scriptDatabase('postgres://db/postgres', [postgres(`${start}\n${fill}`)], /^template/),
  ).toBe(name);
});

it.each(['shop me elsewhere', 'postgres://elsewhere/shop', '"host=elsewhere"'])(
  'refuses \\connect %s',
  (rest) => {
    expect(() => [...postgres(`\n\\connect ${rest}`)]).toThrow(/^line 2: /);
  },
);

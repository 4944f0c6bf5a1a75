import { expect, test } from 'vitest';
import type { Writers } from '../../../src/chaos/services/server-contents.ts';
import { qualifiesTable, selectsDatabase } from '../../../src/systems/sql/app/named-databases.ts';

function reachesShop(kind: keyof Writers, text: string) {
  const writers = { scripts: [], commands: [], commandFiles: [], program: [], [kind]: [text] };
  return selectsDatabase(writers, 'shop') || qualifiesTable(writers, 'shop');
}

test.each([
  ['scripts', 'USE `shop`;'],
  ['scripts', 'use shop\nDROP TABLE orders;'],
  ['scripts', '/*!40000 DROP DATABASE IF EXISTS `shop`*/;'],
  ['scripts', 'CREATE OR REPLACE DATABASE /* again */ shop'],
  ['scripts', 'DROP SCHEMA Shop'],
  ['scripts', 'DROP TABLE credit,`shop` . `orders`'],
  ['scripts', 'DROP TABLE`shop`.orders'],
  ['scripts', 'RENAME TABLE orders TO shop.orders'],
  ['scripts', "PREPARE s FROM 'DELETE FROM shop.orders'"],
  ['scripts', '\\connect shop'],
  ['commands', 'psql -h ${db.host} -d shop -f seed.sql'],
  ['commands', 'dropdb shop'],
  ['commands', 'mysql -h ${db.host} -P ${db.port} shop < seed.sql'],
  ['commands', 'migrate mysql://root@${db.hosts}/shop'],
  ['commands', 'PGDATABASE=shop ./seed'],
  ['commands', 'mysql -e "TRUNCATE \\`shop\\`.orders"'],
  ['commandFiles', 'DROP DATABASE shop;\nCREATE DATABASE shop;'],
  ['commandFiles', '\\connect -reuse-previous=on "dbname=\'shop\'"'],
  ['program', "await db.query('UPDATE shop.orders SET state = 1')"],
] as const)('%s reach the database: %s', (kind, text) => {
  expect(reachesShop(kind, text)).toBe(true);
});

test.each([
  ['scripts', 'USE shop_test; DROP TABLE workshop.orders'],
  ['scripts', 'CREATE TABLE shop (id int); DELETE FROM shop'],
  ['scripts', "INSERT INTO site VALUES ('shop.example.com', 'me@shop.com', 'https://shop.com')"],
  ['commands', 'node shop.js'],
  ['commandFiles', 'from shop.models import Order'],
  ['program', 'use Shop\\Order;'],
  ['program', "const url = process.env.DB_URL ?? 'postgres://localhost/shop'"],
] as const)('%s do not: %s', (kind, text) => {
  expect(reachesShop(kind, text)).toBe(false);
});

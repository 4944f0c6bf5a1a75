/** The SQL of each server for server-data.contract.ts. */
import mysql from 'mysql2/promise';
import pg from 'pg';
import type { Database } from './server-data.contract.ts';

export const postgres: Database = {
  system: 'postgres',
  schema: String.raw`CREATE TYPE mood AS ENUM ('calm');
    CREATE TABLE account (id int PRIMARY KEY, gone int, balance int, "Odd name" text, mood mood, tags text[],
      doc jsonb, raw bytea, twice int GENERATED ALWAYS AS (balance * 2) STORED);
    ALTER TABLE account DROP COLUMN gone;
    CREATE TABLE entry (id int GENERATED ALWAYS AS IDENTITY, account int REFERENCES account (id));
    INSERT INTO account VALUES (1, 100, E'a,"b"\\ (c)', 'calm', '{x,"y z",NULL}', '{"a": [1]}', '\x00ff');
    CREATE FUNCTION count_entry() RETURNS trigger LANGUAGE plpgsql
      AS $$ BEGIN UPDATE account SET balance = balance + 1; RETURN NEW; END $$;
    CREATE TRIGGER counted AFTER INSERT ON entry FOR EACH ROW EXECUTE FUNCTION count_entry();
    INSERT INTO entry (account) VALUES (1);`,
  counted: {
    wide: 'serial PRIMARY KEY',
    narrow: 'smallint GENERATED ALWAYS AS IDENTITY (START 30000)',
  },
  draw: "nextval('free')",
  everything: [
    `CREATE ROLE shop; CREATE USER clerk IN ROLE shop; CREATE DATABASE reporting OWNER shop;
    GRANT CONNECT ON DATABASE postgres TO clerk; ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO shop, PUBLIC;
    CREATE SCHEMA sales AUTHORIZATION shop; ALTER DATABASE postgres SET search_path = sales, public;
    ALTER ROLE postgres SET extra_float_digits = -3; ALTER SYSTEM SET work_mem = '5MB'`,
    `CREATE EXTENSION citext SCHEMA pg_catalog; CREATE DOMAIN amount AS int NOT NULL CHECK (VALUE > 0);
    CREATE TABLE box (n amount, share float8); INSERT INTO box VALUES (1, 1 / 3.0);
    CREATE TABLE crate (label citext) INHERITS (box); INSERT INTO crate VALUES (2, 0, 'a');
    CREATE TABLE event (n serial) PARTITION BY LIST (n); CREATE TABLE event_rest PARTITION OF event DEFAULT;
    CREATE TABLE bare (); INSERT INTO bare SELECT; CREATE SEQUENCE cached CACHE 20;
    CREATE MATERIALIZED VIEW total AS SELECT sum(n) AS n FROM box; CREATE UNIQUE INDEX ON total (n);
    CREATE POLICY mixed ON box TO nobody, shop USING (true); CREATE POLICY skipped ON box TO "No body" USING (true);
    COMMENT ON POLICY skipped ON box IS ''; CREATE PUBLICATION changes; SELECT lo_from_bytea(7, 'a');
    CREATE FOREIGN DATA WRAPPER remote; CREATE SERVER other FOREIGN DATA WRAPPER remote;
    CREATE CAST (point AS date) WITH INOUT; CREATE COLLATION pg_catalog.plain FROM "C";
    CREATE FUNCTION refuse() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'no'; END $$;
    CREATE EVENT TRIGGER guard ON ddl_command_start WHEN TAG IN ('DROP SCHEMA') EXECUTE FUNCTION refuse()`,
  ],
  writes: `UPDATE box SET n = n + 1; INSERT INTO event VALUES (DEFAULT); DELETE FROM bare; SELECT nextval('cached')`,
  probe: `SELECT share = 1 / 3.0::float8 AS exact, (SELECT roles FROM pg_policies) FROM ONLY sales.box`,
  written: ['bare', 'box', 'crate', 'event', 'reporting.report'],
  unsaved: [
    'GRANT INSERT ON box TO clerk',
    'CREATE ROLE late',
    "SELECT lo_put(7, 0, 'b')",
    'DELETE FROM crate; REFRESH MATERIALIZED VIEW CONCURRENTLY total',
    "ALTER DATABASE reporting SET work_mem = '6MB'",
  ],
  reporting: {
    schema: 'CREATE TABLE report (n serial)',
    write: 'INSERT INTO report VALUES (DEFAULT)',
  },
  series: (count) => `generate_series(1, ${count}) n`,
  auditTrigger: `CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql
      AS $$ BEGIN INSERT INTO audit VALUES (NEW.id); RETURN NEW; END $$;
    CREATE TRIGGER audited AFTER INSERT ON orders FOR EACH ROW EXECUTE FUNCTION audit()`,
  lockUnused: ['BEGIN', 'LOCK TABLE unused'],
  unlock: 'ROLLBACK',
  restoresTruncate: false,
  loseEvidence: 'SELECT pg_switch_wal()',
  async connect(url) {
    const client = new pg.Client(url);
    await client.connect();
    return {
      run: (text) => client.query({ name: text.slice(0, 20), text }),
      close: () => client.end(),
    };
  },
};

export const mariaDb: Database = {
  system: 'mysql',
  schema: `CREATE TABLE account (id int PRIMARY KEY, balance int, \`Odd name\` text, raw blob, twice int AS (balance * 2));
    CREATE TABLE entry (id int AUTO_INCREMENT PRIMARY KEY, account int, FOREIGN KEY (account) REFERENCES account (id));
    CREATE VIEW rich AS SELECT id FROM account;
    INSERT INTO account (id, balance, \`Odd name\`, raw) VALUES (1, 100, 'é', x'00ff');
    INSERT INTO entry (account) VALUES (1), (1);
    DELETE FROM entry WHERE id = 2;`,
  counted: { wide: 'int AUTO_INCREMENT PRIMARY KEY', narrow: 'tinyint AUTO_INCREMENT PRIMARY KEY' },
  draw: 'NEXTVAL(free)',
  everything: [
    `CREATE ROLE shop; CREATE USER clerk, root@'%'; GRANT shop TO clerk; CREATE DATABASE reporting;
    CREATE SERVER other FOREIGN DATA WRAPPER mysql OPTIONS (HOST '127.0.0.1');
    CREATE TABLE box (id int PRIMARY KEY, hidden int INVISIBLE); INSERT INTO box (id, hidden) VALUES (1, 1);
    CREATE TABLE token (raw binary(2)); INSERT INTO token VALUES (x'fffe');
    CREATE TABLE wallet (id int AUTO_INCREMENT PRIMARY KEY, n int) WITH SYSTEM VERSIONING;
    CREATE TABLE price (n int, since timestamp(6) AS ROW START, until timestamp(6) AS ROW END,
      PERIOD FOR SYSTEM_TIME (since, until)) WITH SYSTEM VERSIONING;
    INSERT INTO wallet (n) VALUES (1); UPDATE wallet SET n = 2; INSERT INTO price (n) VALUES (1);
    CREATE TABLE part (n int) PARTITION BY HASH (n) PARTITIONS 2; CREATE VIEW boxes AS SELECT id FROM box;
    CREATE TRIGGER doubled BEFORE UPDATE ON box FOR EACH ROW SET NEW.hidden = NEW.hidden * 2;
    CREATE EVENT nightly ON SCHEDULE EVERY 1 DAY DISABLE DO DELETE FROM part`,
  ],
  writes: `UPDATE box SET hidden = 5; UPDATE token SET raw = x'fffd'; INSERT INTO wallet (n) VALUES (3);
    UPDATE price SET n = 2; INSERT INTO part VALUES (1)`,
  probe: 'SELECT n, row_start, row_end FROM wallet FOR SYSTEM_TIME ALL ORDER BY n',
  written: ['box', 'part', 'price', 'reporting.report', 'token', 'wallet'],
  unsaved: [
    'GRANT INSERT ON box TO clerk',
    'CREATE USER late',
    'DROP EVENT nightly',
    'ALTER VIEW boxes AS SELECT 1',
  ],
  reporting: {
    schema: 'CREATE TABLE report (box int, FOREIGN KEY (box) REFERENCES app.box (id))',
    write: 'INSERT INTO report VALUES (1)',
  },
  series: (
    count,
  ) => `(WITH RECURSIVE part (n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM part WHERE n < 499)
    SELECT 500 * a.n + b.n + 1 AS n FROM part a, part b WHERE 500 * a.n + b.n < ${count}) series`,
  auditTrigger:
    'CREATE TRIGGER audited AFTER INSERT ON orders FOR EACH ROW INSERT INTO audit VALUES (NEW.id)',
  lockUnused: ['LOCK TABLES unused WRITE'],
  unlock: 'UNLOCK TABLES',
  restoresTruncate: true,
  loseEvidence: 'TRUNCATE TABLE performance_schema.table_io_waits_summary_by_table',
  async connect(url) {
    const connection = await mysql.createConnection(url);
    return {
      // MySQL cannot prepare these.
      run: (text) =>
        /^(?:BEGIN|LOCK|UNLOCK)/.test(text) ? connection.query(text) : connection.execute(text),
      close: () => connection.end(),
    };
  },
};

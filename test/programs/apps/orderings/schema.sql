CREATE SEQUENCE token;
CREATE TABLE account (id int PRIMARY KEY, balance int, fence bigint);
CREATE TABLE credit (amount int);
CREATE TABLE invoice (id int PRIMARY KEY, state text, claimed_at timestamptz);
CREATE TABLE ledger (invoice int PRIMARY KEY);
CREATE TABLE shedlock (name text PRIMARY KEY, lock_until timestamptz, locked_at timestamptz, locked_by text);
INSERT INTO account VALUES (1, 0, 0);
INSERT INTO invoice VALUES (1, 'open');
INSERT INTO shedlock VALUES ('job', now(), now(), '');

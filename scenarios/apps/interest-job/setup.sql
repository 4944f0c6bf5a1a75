CREATE TABLE account (balance int, fence bigint);
CREATE TABLE ledger (amount int);
INSERT INTO account VALUES (100, 0);
INSERT INTO ledger VALUES (100);

CREATE TABLE account (balance int);
CREATE TABLE pending (id int);
INSERT INTO account VALUES (100);
INSERT INTO pending VALUES (7);

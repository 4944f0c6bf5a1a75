CREATE TABLE wallet (id int PRIMARY KEY, balance int NOT NULL);
CREATE TABLE ledger (wallet int NOT NULL, amount int NOT NULL);
INSERT INTO wallet VALUES (1, 100);

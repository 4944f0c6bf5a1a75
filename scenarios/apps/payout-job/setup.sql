CREATE TABLE wallet (balance int NOT NULL, fence bigint NOT NULL);
CREATE TABLE ledger (amount int NOT NULL);
INSERT INTO wallet VALUES (100, 0);
INSERT INTO ledger VALUES (100);

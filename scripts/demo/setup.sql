CREATE TABLE wallet (id int PRIMARY KEY, balance int NOT NULL, fence bigint NOT NULL);
CREATE TABLE credit (worker varchar(40) NOT NULL, amount int NOT NULL);
INSERT INTO wallet VALUES (1, 0, 0);

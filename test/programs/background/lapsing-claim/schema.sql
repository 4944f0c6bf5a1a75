CREATE TABLE payout (
  id int PRIMARY KEY,
  reference uuid NOT NULL DEFAULT gen_random_uuid(),
  paid boolean NOT NULL DEFAULT false,
  claimed_until timestamptz DEFAULT '2020-01-01'
);
CREATE TABLE transfer (payout int NOT NULL);
INSERT INTO payout VALUES (1);

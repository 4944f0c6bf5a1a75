CREATE TABLE refunds (id int PRIMARY KEY, cents int, paid boolean);
INSERT INTO refunds VALUES (7, 1999, false);

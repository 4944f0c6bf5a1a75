CREATE TABLE job_lease (name varchar(64) PRIMARY KEY, owner varchar(64), lease_until datetime(3));
CREATE TABLE subscription (id int PRIMARY KEY, billed boolean);
CREATE TABLE invoice (subscription int);
INSERT INTO job_lease VALUES ('billing', NULL, NULL);
INSERT INTO subscription VALUES (7, false);

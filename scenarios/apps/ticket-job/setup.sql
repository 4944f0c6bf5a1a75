CREATE TABLE concert (tickets int);
INSERT INTO concert VALUES (1);

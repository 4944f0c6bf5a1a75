CREATE TABLE numbering (last int);
CREATE TABLE invoices (number int);
INSERT INTO numbering VALUES (1000);

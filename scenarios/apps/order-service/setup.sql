CREATE TABLE orders (id int PRIMARY KEY, sku int, status text);
CREATE TABLE stock (sku int PRIMARY KEY, available int);
INSERT INTO orders VALUES (42, 9, 'unpaid');
INSERT INTO stock VALUES (9, 10);

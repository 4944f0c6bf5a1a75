CREATE TABLE orders (
  id bigint PRIMARY KEY, sku int, quantity int, status text, pay_by timestamptz, fence bigint DEFAULT 0
);
CREATE TABLE stock (sku int PRIMARY KEY, available int, total int);
INSERT INTO orders VALUES (42, 9, 2, 'unpaid', now() - interval '1 hour');
INSERT INTO stock VALUES (9, 8, 10);

-- Every item is either available or reserved by an open order.
SELECT sku, available, reserved, total
FROM stock, LATERAL (
  SELECT coalesce(sum(quantity), 0) AS reserved FROM orders WHERE sku = stock.sku AND status <> 'closed'
) o
WHERE available + reserved <> total

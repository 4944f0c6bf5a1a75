# Credits twice only if its claim has lapsed, and the stale holder then writes between the check and the write of the other.
. "$(dirname "$0")/kit.sh"
lock || exit 0
isFree="state = 'open' AND (claimed_at IS NULL OR claimed_at < now() - interval '$LEASE_MS ms')"
earlier=$(sql "SELECT count(*) FROM invoice WHERE claimed_at IS NOT NULL")
if [ "$(sql "UPDATE invoice SET claimed_at = now() WHERE $isFree RETURNING id")" ]; then
  # The path that recovers a lapsed claim does not check the state again.
  [ "$earlier" = 1 ] && condition=true || condition="state = 'open'"
  sql "WITH paid AS (UPDATE invoice SET state = 'paid' WHERE $condition RETURNING 1) INSERT INTO credit SELECT 10 FROM paid"
fi
unlock

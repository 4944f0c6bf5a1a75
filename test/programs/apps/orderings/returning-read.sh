# Reads with UPDATE … RETURNING. A failover gives both instances the same token, and one update is lost.
. "$(dirname "$0")/kit.sh"
fence=$(redis EVAL "return redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', $LEASE_MS) and redis.call('INCR', KEYS[2])" 2 lock:job fence:job $$)
[ -n "$fence" ] || exit 0
balance=$(sql "UPDATE account SET fence = $fence WHERE fence <= $fence RETURNING balance")
[ -z "$balance" ] || sql "WITH done AS (UPDATE account SET balance = $balance + 10 WHERE fence = $fence RETURNING 1) INSERT INTO credit SELECT 10 FROM done"
unlock

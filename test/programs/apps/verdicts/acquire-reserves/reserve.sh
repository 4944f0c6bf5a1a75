# The script that takes the lock also reserves one item.
# faulty: only the check before the lock prevents a second reservation. fixed: the script checks again.
r() { redis-cli -u "$REDIS_URL" "$@"; }

[ -z "$(r GET done)" ] || exit 0
acquire="
  if ARGV[2] == 'fixed' and redis.call('EXISTS', KEYS[3]) == 1 then return 0 end
  if not redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', 3000) then return 0 end
  redis.call('DECR', KEYS[2])
  return 1"
[ "$(r EVAL "$acquire" 3 lock:order stock done $$ "$1")" = 1 ] || exit 0
r SET done yes
r SET shipped yes
r EVAL "if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('DEL', KEYS[1]) end" 1 lock:order $$

# A deposit in Redis. With "fenced", a stale holder deposits nothing, and exits 1 so that its caller tries again.
# With "unfenced", it writes its stale balance, and exits 1 only because its release fails.
lock() { redis-cli -u "$LOCK_URL" "$@"; }
db() { redis-cli -u "$DB_URL" "$@"; }

[ "$(lock SET lock:account $$ NX PX 5000)" = OK ] || exit 1
token=$(db INCR fence)
balance=$(db GET balance)
if [ "$1" = fenced ]; then
  db EVAL "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('SET', KEYS[2], ARGV[2]) end" \
    2 fence balance "$token" $((balance + 10))
else
  db SET balance $((balance + 10))
fi
lock EVAL "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end" \
  1 lock:account $$ | grep -q 1

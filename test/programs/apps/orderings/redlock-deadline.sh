# Charges twice after a pause that outlasts its claim. The end of that claim is the value of a key without a TTL.
each() { for host in $(echo "$LOCK_HOSTS" | tr , ' '); do redis-cli -u "redis://$host" "$@" 2>/dev/null; done; }
claim="if tonumber(redis.call('GET', KEYS[1]) or 0) < tonumber(ARGV[1]) then return redis.call('SET', KEYS[1], ARGV[2]) end"
now=$(date +%s%3N)
if [ "$(each SET lock:job $$ NX PX "$LEASE_MS" | grep -c OK)" -ge 2 ] &&
  [ "$(redis-cli -u "$DB_URL" EVAL "$claim" 1 claimed-until "$now" $((now + 15000)))" ]; then
  curl -fs --noproxy '*' -d invoice=1 "$PSP_URL/charges"
  redis-cli -u "$DB_URL" SET claimed-until 9999999999999
fi
each EVAL "if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('DEL', KEYS[1]) end" 1 lock:job $$

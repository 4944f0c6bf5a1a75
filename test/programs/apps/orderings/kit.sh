# The helpers of the jobs in this folder.
# Debian's wrapper of psql takes longer to start than psql itself.
for programs in /usr/lib/postgresql/*/bin; do PATH=$programs:$PATH; done
redis() { redis-cli -u "$LOCK_URL" "$@"; }
sql() { psql -XqAt "$DB_URL" -c "$1"; }
lock() { [ "$(redis SET lock:job $$ NX PX "$LEASE_MS")" = OK ]; }
unlock() { redis EVAL "if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('DEL', KEYS[1]) end" 1 lock:job $$ >/dev/null; }
charge() { curl -fs --noproxy '*' -d "invoice=${1:-1}" "$PSP_URL/charges"; }

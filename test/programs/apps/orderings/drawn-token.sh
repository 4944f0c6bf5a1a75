# A correct deposit with a fencing token. SOURCE says where the token comes from. A rejected holder exits 1.
# The last two scripts also reserve a seat, which a rejected holder never gives back.
. "$(dirname "$0")/kit.sh"
acquire() {
  redis EVAL "if not redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', $LEASE_MS) then return false end $1" 3 lock:job fence:job seats $$
}
case $SOURCE in
  sequence) lock && token=$(sql "SELECT nextval('token')") ;;
  incr) lock && token=$(redis INCR fence:job) ;;
  acquire) token=$(acquire "return redis.call('INCR', KEYS[2])") ;;
  beside-seat) token=$(acquire "redis.call('INCR', KEYS[3]) return redis.call('INCR', KEYS[2])") ;;
  seat) token=$(acquire "local n = redis.call('INCR', KEYS[3]) return n <= 100 and n") ;;
esac
[ -n "$token" ] || exit 1
balance=$(sql "UPDATE account SET fence = $token WHERE fence < $token RETURNING balance")
[ "$balance" ] && done=$(sql "UPDATE account SET balance = $balance + 10 WHERE fence = $token RETURNING id")
unlock
[ "$done" ]

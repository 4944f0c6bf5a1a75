# Checks the owner and deletes the lock in two requests, so it can delete the lock of its successor.
. "$(dirname "$0")/kit.sh"
lock || exit 0
sql 'UPDATE account SET balance = balance + 10'
[ "$(redis GET lock:job)" != $$ ] || redis DEL lock:job >/dev/null

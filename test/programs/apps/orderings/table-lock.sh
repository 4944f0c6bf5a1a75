# A correct deposit, which keeps its table locked for a whole transaction.
. "$(dirname "$0")/kit.sh"
lock || exit 0
psql "$DB_URL" -qAt -c BEGIN -c 'LOCK account' -c 'UPDATE account SET balance = balance + 10' -c COMMIT
unlock

# Stores its token only with its write, so it loses a stale write that follows its read.
. "$(dirname "$0")/kit.sh"
lock || exit 0
token=$(sql "SELECT nextval('token')")
balance=$(sql "SELECT balance FROM account")
sql "WITH done AS (UPDATE account SET balance = $balance + 10, fence = $token WHERE fence < $token RETURNING 1) INSERT INTO credit SELECT 10 FROM done"
unlock

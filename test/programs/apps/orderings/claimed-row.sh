# Its only lock is a claim in a row, which lapses after a lease. It charges twice after a longer pause.
. "$(dirname "$0")/kit.sh"
isFree="locked_by IS NULL OR locked_at < now() - interval '$LEASE_MS ms'"
[ "$(sql "UPDATE task SET locked_by = '$$', locked_at = now() WHERE id = 1 AND NOT is_done AND ($isFree) RETURNING id")" ] || exit 0
charge
sql "UPDATE task SET is_done = true, locked_by = NULL, locked_at = NULL WHERE id = 1 AND locked_by = '$$'"

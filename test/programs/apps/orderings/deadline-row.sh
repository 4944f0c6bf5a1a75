# Charges twice after a pause that outlasts its claim. The row has the end of that claim, which is later than that of the lease.
. "$(dirname "$0")/kit.sh"
lock || exit 0
isFree="state = 'open' AND (claimed_at IS NULL OR claimed_at < now())"
if [ "$(sql "UPDATE invoice SET claimed_at = now() + interval '6 s' WHERE $isFree RETURNING id")" ]; then
  charge
  sql "UPDATE invoice SET state = 'paid'"
fi
unlock

# Charges twice after a pause of one lease, with which its claim in a row lapses.
. "$(dirname "$0")/kit.sh"
lock || exit 0
isFree="state = 'open' AND (claimed_at IS NULL OR claimed_at < now() - interval '$LEASE_MS ms')"
if [ "$(sql "UPDATE invoice SET claimed_at = now() WHERE $isFree RETURNING id")" ]; then
  charge
  sql "UPDATE invoice SET state = 'paid'"
fi
unlock

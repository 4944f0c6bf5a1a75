# Charges twice after a pause before the charge, which is neither its first write nor its last.
. "$(dirname "$0")/kit.sh"
lock || exit 0
if [ "$(sql "UPDATE invoice SET state = 'charging' WHERE state <> 'paid' RETURNING id")" ]; then
  charge
  sql "UPDATE invoice SET state = 'paid'"
  sql "INSERT INTO ledger VALUES (1) ON CONFLICT DO NOTHING"
fi
unlock

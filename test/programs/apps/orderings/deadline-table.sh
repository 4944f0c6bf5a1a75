# Charges twice after a pause that outlasts its claim, which is in a table that it creates itself.
. "$(dirname "$0")/kit.sh"
sql 'CREATE TABLE IF NOT EXISTS claim (invoice int PRIMARY KEY, until timestamptz)'
lock || exit 0
take="INSERT INTO claim SELECT id, now() + interval '6 s' FROM invoice WHERE state = 'open'"
if [ "$(sql "$take ON CONFLICT (invoice) DO UPDATE SET until = excluded.until WHERE claim.until < now() RETURNING 1")" ]; then
  charge
  sql "UPDATE invoice SET state = 'paid'"
fi
unlock

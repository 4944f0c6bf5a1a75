# The same as impatient.sh, with a lease in a row.
. "$(dirname "$0")/kit.sh"
take="UPDATE shedlock SET locked_by = '$$', locked_at = now(), lock_until = now() + interval '$LEASE_MS ms' WHERE name = 'job' AND lock_until <= now() RETURNING name"
for try in $(seq 15); do [ "$(sql "$take")" ] && break; sleep .2; done
if [ "$(sql "SELECT state FROM invoice")" = open ]; then
  charge
  sql "UPDATE invoice SET state = 'paid'"
fi
sql "UPDATE shedlock SET lock_until = now() WHERE name = 'job' AND locked_by = '$$'"

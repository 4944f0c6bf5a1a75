# Correct: it credits at most once in five seconds, and so does it again after a longer pause.
. "$(dirname "$0")/kit.sh"
lock || exit 0
sql "WITH due AS (UPDATE invoice SET claimed_at = now() WHERE claimed_at IS NULL OR claimed_at < now() - interval '5 s' RETURNING 1) INSERT INTO credit SELECT 10 FROM due"
unlock

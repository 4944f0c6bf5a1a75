# One replica confirms A's lock (WAIT 1). The other is promoted, and grants it to B with the same token.
# Proves that WAIT reduces, but does not remove, the risk of losing the lock and its counter.
name: wait-confirmed-elsewhere
title: One replica confirms a grant, but another is promoted
version: 1
protocol: redis-wait-fenced
lock: { name: expire-order/o-12, lease: 30s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 90s, fault: 60s }

steps:
  - hold-replication: { worker: A, replica: 2 } # replica-1 still follows, and confirms
  - A: acquire
  - lose-primary: { worker: A, replica: 2 } # inconclusive if replica-2 has the lock
  - B: acquire
  - B: { write: note }
  - A: { write: note } # the same token: had A come first, B would be the one refused
    expect: { accepted: false, code: fence-fault }
  - A: release
    expect: { outcome: fail, code: not-owner }
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows

expect:
  mutual-exclusion:service:
    verdict: violated
    because: the promoted replica is not the one that confirmed, and grants the lock again
  fence-strictly-grows:
    verdict: violated
    because: the counter was rolled back with the primary; an old token may win, and a new holder be refused

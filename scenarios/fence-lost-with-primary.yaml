# A failover rolls back both the lock and its counter, so A and B get the same token.
# Proves that a fencing token is only as durable as its counter. Compare redlock-fence-survives.
name: fence-lost-with-primary
title: A failover loses the lock and its fencing counter
version: 1
protocol: redis-fenced
lock: { name: expire-order/o-14, lease: 30s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 90s, fault: 60s }

steps:
  - hold-replication: A
  - A: acquire
  - A: { write: note } # an old token that came first
  - lose-primary: A # inconclusive if the promoted server has the lock
  - B: acquire
  - B: { write: note } # the rightful holder is refused: A had the same token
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
    because: the promoted replica never received the grant, and grants the lock again
  fence-strictly-grows:
    verdict: violated
    because: the counter was rolled back with the primary; an old token may win, and a new holder be refused

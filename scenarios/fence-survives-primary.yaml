# A failover loses A's grant, and B acquires the lock. Tokens come from the resource's database.
# Proves that losing a lock is harmless if the counter survives: A's late write is rejected.
name: fence-survives-primary
title: A failover loses the lock, but the fencing counter is in SQL
version: 1
protocol: unfenced
lock: { name: expire-order/o-31, lease: 30s, renew: off, fence: resource }
resource: { kind: orders }
workers: [A, B]
limits: { run: 90s, fault: 60s }

steps:
  - hold-replication: A
  - A: acquire
  - A: { close-order: o-31, park: before-send }
  - lose-primary: A # inconclusive if the promoted server has the lock
  - B: acquire
  - B: { close-order: o-31 }
  - A: go
    expect: { accepted: false, code: stale-token }
  - B: { write: note }
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - no-stale-write-accepted
  - order-closed-once

expect:
  mutual-exclusion:service:
    verdict: violated
    because: the promoted replica never received the grant, and grants the lock again

controls:
  - mutate: resource-accepts-any
    expect: { no-stale-write-accepted: violated }

# The primary crashes before it replicates A's lock, and B acquires the same lock.
# Proves that asynchronous replication can grant a lock twice. Without fencing, both holders write.
name: primary-lost-unreplicated
title: The primary crashes before a grant is replicated
version: 1
protocol: unfenced
lock: { name: expire-order/o-7, lease: 30s, renew: off }
resource: { kind: orders, accept: any }
workers: [A, B]
limits: { run: 90s, fault: 60s }

steps:
  - hold-replication: A # what is written from here on is on the primary alone
  - A: acquire
  - lose-primary: A # inconclusive if the promoted server has the lock
  - B: acquire
  - B: { write: note }
  - A: { write: note }
  - A: release
    expect: { outcome: fail, code: not-owner }
  - B: release

invariants:
  - mutual-exclusion: service
  - mutual-exclusion: effect

expect:
  mutual-exclusion:service:
    verdict: violated
    because: the promoted replica never received the grant, and grants the lock again
  mutual-exclusion:effect:
    verdict: violated
    because: without a fence the resource cannot tell the two holders apart

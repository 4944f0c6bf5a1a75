# The primary crashes before it replicates A's grants, and B acquires the same lock.
# Proves that asynchronous replication can grant a lock twice, and that a token counter on Redis goes back.
name: primary-lost-unreplicated
title: The primary crashes before a grant is replicated
version: 1
protocol: fenced
lock: { name: expire-order/o-42, lease: 30s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 120s, fault: 60s }

steps:
  - hold-replication: A # what is written from here on is on the primary alone
  - A: acquire
  - A: release # a lock in use loses several grants with the primary
  - A: acquire
  - A: { close-order: o-42, park: before-send }
  - lose-primary: A # inconclusive if the promoted server has the lock
  - B: acquire
  - B: { close-order: o-42 }
  - B: { write: note }
  - { A: go, expect: {} } # any reply: the invariants judge it
  - { A: { write: note }, expect: {} }
  - { A: renew, expect: {} }
  - { A: release, expect: {} }
  - B: release
  - end: A-hold-replication
  - B: { do: acquire, wait: 2x lease } # the lock works after the last fault
  - B: release

invariants:
  - order-closed-once
  - mutual-exclusion: service
  - mutual-exclusion: effect
  - fence-strictly-grows
  - no-foreign-release
  - no-foreign-renewal
  - progress: { after: last-fault, within: 3x lease }

expect:
  mutual-exclusion:service:
    verdict: violated
    because: the promoted replica never received the grant, and grants the lock again
  fence-strictly-grows:
    verdict: violated
    because: the token counter goes back, so a token repeats
  mutual-exclusion:effect:
    verdict: violated
    because: the old holder has the larger token, so its late write is accepted

# A full Redis with a volatile policy evicts A's lock, and B acquires it.
# Proves that memory pressure can end a lease early, and that fencing at the resource still works.
name: key-evicted
title: The server is full and evicts the lock
version: 1
protocol: redis-fenced
lock: { name: expire-order/o-9, lease: 30s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 60s, fault: 30s }

steps:
  - A: acquire
  - A: { close-order: o-9, park: before-send }
  - evict: A
  - B: acquire
  - B: { close-order: o-9 }
  - A: go
    expect: { accepted: false, code: stale-token }
  - A: release
    expect: { outcome: fail, code: not-owner }
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - no-stale-write-accepted
  - order-closed-once

expect:
  mutual-exclusion:service:
    verdict: violated
    because: the server evicted the grant while its holder kept working

controls:
  - mutate: resource-accepts-any
    expect: { no-stale-write-accepted: violated }

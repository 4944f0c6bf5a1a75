# A full Redis evicts the lock and its counter, so B acquires the lock with token 1 again.
# Proves that an allkeys eviction policy defeats fencing: A and B write with the same token.
name: all-keys-evicted
title: A full server evicts the lock and its fencing counter
version: 1
protocol: redis-fenced
lock: { name: expire-order/o-10, lease: 30s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 60s, fault: 30s }

steps:
  - A: acquire
  - A: { write: note }
  - evict: { worker: A, policy: allkeys-lru }
  - B: acquire
  - B: { write: note } # the same token as A's: the rightful holder is refused
    expect: { accepted: false, code: fence-fault }
  - A: release
    expect: { outcome: fail, code: not-owner }
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - no-foreign-release

expect:
  mutual-exclusion:service:
    verdict: violated
    because: the server evicted the grant while its holder kept working
  fence-strictly-grows:
    verdict: violated
    because: the fencing counter was evicted with the lock

controls:
  - mutate: release-without-owner-check
    expect: { no-foreign-release: violated }

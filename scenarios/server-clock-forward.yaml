# The Redis server's wall clock is set forward, so A's lock expires at once and B acquires it.
# Proves that a Redis lease depends on the server's clock, and that fencing at the resource still works.
name: server-clock-forward
title: The server's wall clock is set forward
version: 1
protocol: redis-fenced
lock: { name: expire-order/o-62, lease: 30s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 60s, fault: 30s }

steps:
  - A: acquire
  - A: { close-order: o-62, park: before-send }
  - server-clock-jump: { worker: A, by: 1m }
  - B: acquire
  - B: { close-order: o-62 }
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
    because: the lease ended by the server's clock, but not by its holder's

controls:
  - mutate: resource-accepts-any
    expect: { no-stale-write-accepted: violated }

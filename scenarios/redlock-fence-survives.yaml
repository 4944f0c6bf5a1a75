# Two of A's three servers restart empty, and B gets a majority. The counter's server keeps its data.
# Proves that losing a lock is harmless if the counter survives. Compare fence-lost-with-primary.
name: redlock-fence-survives
title: Redlock servers restart empty, but the fencing counter survives
version: 1
protocol: redlock-fenced
lock: { name: expire-order/o-21, lease: 30s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 90s, fault: 60s }

steps:
  - cut: { worker: A, servers: [4, 5] }
  - A: acquire
  - A: { close-order: o-21, park: before-send }
  - restart-empty: { worker: A, server: 2 }
  - restart-empty: { worker: A, server: 3 }
  - B: acquire # on 2 to 5
  - B: { close-order: o-21 }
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
    because: servers that lost the grant voted again

controls:
  - mutate: resource-accepts-any
    expect: { no-stale-write-accepted: violated }

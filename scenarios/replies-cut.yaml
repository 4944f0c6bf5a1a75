# A's renewals get no reply, so A must assume that it lost the lock. The lease then expires.
# Proves that an unanswered renewal has an unknown outcome, and costs at most one lease.
name: replies-cut
title: Renewals arrive, but their replies are lost
version: 1
protocol: fenced
lock: { name: sync/o-5, lease: 3s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 40s, fault: 20s }

steps:
  - A: acquire
  - cut: { worker: A, way: to-worker, lifetime: 6x lease }
  - A: renew
    expect: { outcome: unknown }
  - wait: { lock: absent, within: 3x lease }
  - B: acquire
  - B: { close-order: o-5 }
  - A: { close-order: o-5 }
    expect: { accepted: false, code: stale-token }
  - end: A-cut
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - no-stale-write-accepted
  - order-closed-once

controls:
  - mutate: resource-accepts-any
    expect: { no-stale-write-accepted: violated }

# The leader fails while A holds the lock without renewing it. Another member is elected.
# Proves that the lock survives the election and still expires, although etcd resets its lease.
name: leader-changed
title: The cluster leader fails while a lock is held
version: 1
protocol: fenced
lock: { name: sync/o-3, lease: 4s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 120s, fault: 60s }

steps:
  - A: acquire
  - A: { close-order: o-3, park: before-send }
  - change-leader: A
  - pause: { worker: A, lifetime: 10x lease } # a session that is kept open never ends
  - wait: { lock: absent, within: 6x lease, cause: any }
  - B: { do: acquire, wait: 2x lease }
  - B: { close-order: o-3 }
  - resume: A
  - A: go
    expect: { accepted: false, code: stale-token }
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - no-stale-write-accepted
  - order-closed-once

controls:
  - mutate: resource-accepts-any
    expect: { no-stale-write-accepted: violated }

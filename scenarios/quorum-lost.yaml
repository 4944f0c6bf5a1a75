# All members but one crash while A holds the lock, and then restart with their data.
# Proves that no lock is granted without a quorum, and that clients only need to wait.
name: quorum-lost
title: The cluster temporarily loses its quorum
version: 1
protocol: fenced
lock: { name: sync/o-4, lease: 4s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 120s, fault: 60s }

steps:
  - A: acquire
  - A: { close-order: o-4, park: before-send }
  - lose-quorum: { worker: A, for: 1s }
  - pause: { worker: A, lifetime: 10x lease } # a session that is kept open never ends
  - wait: { lock: absent, within: 6x lease, cause: any }
  - B: { do: acquire, wait: 2x lease }
  - B: { close-order: o-4 }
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

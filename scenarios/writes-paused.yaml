# Redis blocks all writes for longer than the lease, as it can with a busy disk.
# Proves that a holder that cannot renew is rejected after another worker takes over.
name: writes-paused
title: The server blocks writes until the lease expires
version: 1
protocol: fenced
lock: { name: expire-order/o-24, lease: 2s, renew: 500ms }
resource: { kind: orders }
workers: [A, B]
limits: { run: 60s, fault: 20s }

steps:
  - A: acquire
  - A: { close-order: o-24, park: before-send }
  - pause-writes: { worker: A, for: 3500ms }
  - wait: { lock: absent, within: 3x lease, cause: any }
  - B: acquire
  - B: { close-order: o-24 }
  - A: go
    expect: { accepted: false, code: stale-token }
  - A: release
    expect: { outcome: fail, code: not-owner }
  - B: { write: note }
  - B: release

invariants:
  - mutual-exclusion: service
  - mutual-exclusion: effect
  - fence-strictly-grows
  - no-stale-write-accepted
  - no-foreign-release
  - progress: { after: last-fault, within: 3x lease }

controls:
  - mutate: resource-accepts-any
    expect: { no-stale-write-accepted: violated }
  - mutate: release-without-owner-check
    expect: { no-foreign-release: violated }

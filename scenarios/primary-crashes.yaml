# The primary crashes, a synchronized replica is promoted, and the old primary rejoins as a replica.
# Proves that a stale holder is rejected after a failover. It can also run on live servers.
name: primary-crashes
title: The primary crashes and rejoins as a replica
version: 1
protocol: fenced
lock: { name: expire-order/o-23, lease: 60s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 180s, fault: 120s }

steps:
  - A: acquire
  - A: { write: note }
  - crash-primary: { worker: A, lifetime: 120s }
  - A: release
  - B: acquire
  - B: { write: note }
  - A: { write: note }
    expect: { accepted: false, code: stale-token }
  - A: release
    expect: { outcome: fail, code: not-owner }
  - B: release

invariants:
  - mutual-exclusion: service
  - mutual-exclusion: effect
  - fence-strictly-grows
  - no-stale-write-accepted
  - no-foreign-release
  - progress: { after: last-fault, within: 1x lease }

controls:
  - mutate: resource-accepts-any
    expect: { no-stale-write-accepted: violated }
  - mutate: release-without-owner-check
    expect: { no-foreign-release: violated }

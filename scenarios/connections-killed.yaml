# The server closes all of the holder's connections, and the holder reconnects.
# Proves that losing a connection does not lose the lock, and that A is rejected once it has lost the lock.
name: connections-killed
title: The server closes the holder's connections
version: 1
protocol: fenced
lock: { name: expire-order/o-25, lease: 10s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 30s }

steps:
  - A: acquire
  - kill-connections: A
  - A: renew
  - A: { write: note }
  - B: acquire
    expect: { outcome: fail, code: busy }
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

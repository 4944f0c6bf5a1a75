# The holder's connections stay open, but its requests are discarded.
# Proves that a timeout is neither a grant nor a loss: the holder reconnects and finds its lock.
name: half-open
title: The holder's connections break silently
version: 1
protocol: fenced
lock: { name: expire-order/o-28, lease: 12s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 60s, fault: 30s }

steps:
  - A: acquire
  - half-open: A
  - A: renew
    expect: { outcome: unknown }
  - end: A-half-open
  - A: confirm
  - A: { write: note }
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

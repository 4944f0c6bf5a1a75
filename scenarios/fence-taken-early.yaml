# A starts to acquire the lock. B acquires and releases it first, and then A gets it.
# Proves that the token must be issued atomically with the grant. The control sends INCR, then SET.
name: fence-taken-early
title: A slow worker acquires the lock after a fast one
version: 1
protocol: fenced
lock: { name: index/shard-3, lease: 4s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 30s }

steps:
  - A: { do: acquire, park: between-requests } # in the control: it has its number
  - B: acquire
  - B: { write: shard-3 }
  - B: release
  - A: go
  - A: { write: shard-3 }
  - B: acquire
    expect: { outcome: fail, code: busy }
  - B: { write: shard-3 }
    expect: { accepted: false, code: stale-token }
  - A: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - no-stale-write-accepted

controls:
  - mutate: fence-outside-the-atomic-step
    expect: { fence-strictly-grows: violated }
  - mutate: fence-does-not-grow
    expect: { fence-strictly-grows: violated }
  - mutate: resource-accepts-any
    expect: { no-stale-write-accepted: violated }

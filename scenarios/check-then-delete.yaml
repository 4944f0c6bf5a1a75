# A checks the owner and then deletes the lock. Its lease expires between the two steps.
# Proves that a release must be atomic. The control sends GET and then DEL, and deletes B's lock.
name: check-then-delete
title: A lease ends between an unlock's check and its deletion
version: 1
protocol: fenced
lock: { name: nightly/index, lease: 2s, renew: off }
resource: { kind: orders }
workers: [A, B, C]
limits: { run: 30s }

steps:
  - A: acquire
  - A: { write: index }
  - A: { do: release, park: between-requests } # in the control: the owner check has passed
  - wait: { lock: absent, within: 2x lease }
  - B: acquire
  - B: { write: index }
  - A: go
    expect: { outcome: fail, code: not-owner }
  - C: acquire
    expect: { outcome: fail, code: busy }
  - A: { write: index }
    expect: { accepted: false, code: stale-token }
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - no-stale-write-accepted
  - no-foreign-release

controls:
  - mutate: check-then-delete
    expect: { no-foreign-release: violated }
  - mutate: resource-accepts-any
    expect: { no-stale-write-accepted: violated }

# A's lease expires just before its next renewal, and the lock is still free.
# Proves that a renewal does not restore an expired lock. The control re-creates it.
name: renewal-after-end
title: A renewal arrives just after the lease expired
version: 1
protocol: fenced
lock: { name: feed/o-56, lease: 2s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 30s }

steps:
  - A: acquire
  - A: { write: note }
  - wait: { lock: absent, within: 3x lease }
  - A: renew
    expect: { outcome: fail, code: not-owner }
  - B: acquire
  - B: { write: note }
  - A: renew
    expect: { outcome: fail, code: not-owner }
  - A: { write: note }
    expect: { accepted: false, code: stale-token }
  - A: release
    expect: { outcome: fail, code: not-owner }
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - no-stale-write-accepted
  - no-foreign-renewal
  - no-rerun-after-empty-release

controls:
  - mutate: renew-re-creates
    expect: { no-foreign-renewal: violated }
  - mutate: resource-accepts-any
    expect: { no-stale-write-accepted: violated }

# The holder's connection pool is exhausted. It keeps working while its renewals are queued.
# Proves that a healthy worker can lose its lock, and that only the resource can reject its late write.
name: pool-exhausted
title: The holder's renewals wait for a connection
version: 1
protocol: fenced
lock: { name: expire-order/o-26, lease: 2s, renew: 500ms }
resource: { kind: orders }
workers: [A, B]
limits: { run: 30s, fault: 15s }

steps:
  - A: acquire
  - exhaust-pool: A
  - A: { write: note } # the lease still runs
  - wait: { lock: absent, within: 3x lease }
  - B: acquire
  - B: { write: note }
  - A: { write: note }
    expect: { accepted: false, code: stale-token }
  - end: A-exhaust-pool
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

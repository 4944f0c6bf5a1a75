# An operator or an eviction deletes the lock. The holder is not notified.
# Proves that the resource rejects the old holder's late write by its fencing token.
name: record-removed
title: The lock is deleted while its holder works
version: 1
protocol: fenced
lock: { name: expire-order/o-3, lease: 4s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 30s }

steps:
  - A: acquire
  - A: { close-order: o-3, park: before-send }
  - remove-record: A
  - B: acquire
  - B: { close-order: o-3 }
  - A: go
    expect: { accepted: false, code: stale-token }
  - A: release
    expect: { outcome: fail, code: not-owner }
  - B: { write: note }
  - B: release

invariants:
  - fence-strictly-grows
  - no-stale-write-accepted
  - no-foreign-release
  - order-closed-once
  - progress: { after: last-fault, within: 2x lease }

controls:
  - mutate: resource-accepts-any
    expect: { no-stale-write-accepted: violated }

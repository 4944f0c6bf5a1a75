# A long computation blocks A's event loop, so it sends no renewals, and B takes over.
# Proves that a renewal timer is not enough: only the resource can reject A's late write.
name: renewals-starve
title: A blocked event loop prevents renewals
version: 1
protocol: fenced
lock: { name: report/nightly, lease: 2s, renew: 500ms }
resource: { kind: orders }
workers: [A, B]
limits: { run: 30s, fault: 15s }

steps:
  - A: acquire
  - A: { close-order: o-7, park: before-send }
  - starve: A
  - wait: { lock: absent, within: 3x lease }
  - B: acquire
  - B: { close-order: o-7 }
  - end: A-starve
  - A: go
    expect: { accepted: false, code: stale-token }
  - B: { write: note }
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - no-stale-write-accepted
  - order-closed-once
  - progress: { after: last-fault, within: 3x lease }

controls:
  - mutate: resource-accepts-any
    expect: { no-stale-write-accepted: violated }

# The network delays A's renewals for longer than the lease, and B takes over.
# Proves that late renewals do not restore the old grant, and that A's late write is rejected.
name: renewals-late
title: Delayed renewals arrive after a takeover
version: 1
protocol: fenced
lock: { name: feed/o-6, lease: 2s, renew: 500ms }
resource: { kind: orders }
workers: [A, B]
limits: { run: 40s, fault: 20s }

steps:
  - A: acquire
  - delay: { worker: A, way: to-server, by: 4s, lifetime: 8x lease }
  - wait: { lock: absent, within: 3x lease }
  - B: acquire
  - B: { close-order: o-6 }
  - A: { close-order: o-6 }
    expect: { accepted: false, code: stale-token }
  - end: A-delay
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - no-stale-write-accepted
  - order-closed-once

controls:
  - mutate: resource-accepts-any
    expect: { no-stale-write-accepted: violated }

# A cannot reach the lock service, but can reach the resource, and keeps working.
# Proves that the fencing token, not the partition, stops a holder that cannot renew.
name: requests-cut
title: The holder cannot reach the lock service, but still reaches the resource
version: 1
protocol: fenced
lock: { name: expire-order/o-9, lease: 2s, renew: 500ms }
resource: { kind: orders }
workers: [A, B]
limits: { run: 40s, fault: 20s }

steps:
  - A: acquire
  - cut: { worker: A, way: to-server, lifetime: 6x lease }
  - A: { write: draft } # the other way out is open
  - wait: { lock: absent, within: 3x lease }
  - B: acquire
  - B: { close-order: o-9 }
  - A: { close-order: o-9 }
    expect: { accepted: false, code: stale-token }
  - end: A-cut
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

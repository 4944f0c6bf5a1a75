# A's renewal reaches only two of five servers. A stops, and B acquires the lock.
# Proves that a renewal requires a majority, and that fencing stops a holder that ignores this.
name: redlock-minority-renewal
title: A renewal reaches a minority, and the worker stops
version: 1
protocol: redlock-fenced
lock: { name: expire-order/o-23, lease: 4s, renew: 1s }
resource: { kind: orders }
workers: [A, B]
limits: { run: 60s, fault: 40s }

steps:
  - A: acquire
  - A: { write: note }
  - cut: { worker: A, servers: [3, 4, 5], lifetime: 6x lease }
  - wait: { lock: absent, within: 3x lease }
  - A: { write: note, self-check: true }
    expect: { outcome: fail, code: self-check }
  - B: acquire
  - B: { write: note }
  - A: { write: note }
    expect: { accepted: false, code: stale-token }
  - end: A-cut
  - B: { write: note }
  - B: release

invariants:
  - mutual-exclusion: service
  - mutual-exclusion: effect
  - fence-strictly-grows
  - no-stale-write-accepted
  - progress: { after: last-fault, within: 1x lease }

controls:
  - mutate: resource-accepts-any
    expect: { no-stale-write-accepted: violated }

# A's release never arrives, so the lock stays held until its lease expires.
# Proves that an unanswered release may not free the lock, and that A's late write is rejected.
name: request-lost
title: A release request is lost
version: 1
protocol: fenced
lock: { name: cleanup/o-9, lease: 4s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 40s, fault: 20s }

steps:
  - A: acquire
  - A: { close-order: o-9 }
  - lose-request: { worker: A, of: release }
  - A: release
    expect: { outcome: unknown }
  - B: acquire
    expect: { outcome: fail }
  - end: A-lose-request
  - wait: { lock: absent, within: 3x lease }
  - B: acquire
  - B: { write: note }
  - A: { write: note }
    expect: { accepted: false, code: stale-token }
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - no-stale-write-accepted

controls:
  - mutate: resource-accepts-any
    expect: { no-stale-write-accepted: violated }

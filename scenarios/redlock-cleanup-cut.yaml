# A's acquire reaches three servers, but their replies and A's clean-up are lost. B waits.
# Proves that an abandoned acquire blocks other clients for at most one lease.
name: redlock-cleanup-cut
title: The clean-up of a partial acquire is lost
version: 1
protocol: redlock-fenced
lock: { name: expire-order/o-25, lease: 6s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 60s, fault: 40s }

steps:
  - cut: { worker: A, servers: [3, 4, 5], way: to-worker, lifetime: 5x lease }
  - A: acquire # never read as "not created"
    expect: { outcome: unknown, code: majority-unknown }
  - B: acquire
    expect: { outcome: fail, code: busy }
  - end: A-cut
  - B: { do: acquire, wait: 1x lease }
  - B: { write: note }
  - B: release
  - A: acquire
  - A: { write: note }
  - B: { write: note }
    expect: { accepted: false, code: stale-token }
  - A: release

invariants:
  - mutual-exclusion: service
  - mutual-exclusion: effect
  - fence-strictly-grows
  - no-stale-write-accepted
  - progress: { after: last-fault, within: 1x lease }

controls:
  - mutate: resource-accepts-any
    expect: { no-stale-write-accepted: violated }

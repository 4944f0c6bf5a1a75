# Twelve clients retry A's lock after random delays of up to ten seconds.
# Proves that they do not all retry together after the release. The control uses one short, fixed delay.
name: retry-jitter
title: Many clients retry with jitter
version: 1
protocol: fenced
lock: { name: expire-order/o-59, lease: 6s, renew: off }
policy: { maxHerd: 4 }
resource: { kind: orders }
workers: [A, B]
limits: { run: 60s, fault: 30s }

steps:
  - A: acquire
  - A: { write: note }
  - retry-herd: { worker: A, clients: 12, jitter: 10s }
  - A: { write: note }
  - A: release
  - B: { do: acquire, wait: 3x lease } # one of the crowd
  - end: A-retry-herd
  - B: { write: note }
  - A: { write: note }
    expect: { accepted: false, code: stale-token }
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - no-stale-write-accepted

controls:
  - mutate: retries-without-jitter
    expect: { 'policy:maxHerd': violated }
  - mutate: resource-accepts-any
    expect: { no-stale-write-accepted: violated }

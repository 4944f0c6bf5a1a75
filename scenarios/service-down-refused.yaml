# A cannot reach the lock service and its lease expires. Its declared policy is to stop.
# Proves that no write is accepted without a valid grant, even if a worker ignores its deadline.
name: service-down-refused
title: Work stops while the lock service is unreachable
version: 1
protocol: fenced
lock: { name: expire-order/o-51, lease: 3s, renew: off }
policy: { onServiceDown: refuse }
resource: { kind: orders }
workers: [A, B]
limits: { run: 60s, fault: 40s }

steps:
  - A: acquire
  - A: { write: note }
  - cut: { worker: A, way: both, lifetime: 10x lease }
  - wait: { lock: absent, within: 3x lease }
  - B: acquire
  - B: { write: note }
  - A: { write: note, self-check: true }
    expect: { outcome: fail, code: self-check }
  - A: { write: note }
    expect: { accepted: false, code: stale-token }
  - B: release
  - end: A-cut

invariants:
  - mutual-exclusion: service
  - no-stale-write-accepted

controls:
  - mutate: resource-accepts-any
    expect: { policy:onServiceDown: violated }

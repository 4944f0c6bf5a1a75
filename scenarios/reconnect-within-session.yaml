# The holder is disconnected from ZooKeeper for less than its session timeout.
# Proves that it keeps the lock, and that its writes are accepted.
name: reconnect-within-session
title: The holder reconnects before its session expires
version: 1
protocol: zookeeper-sequential
lock: { name: expire-order/o-22, lease: 12s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 60s, fault: 20s }

steps:
  - A: acquire
  - cut: { worker: A, way: both, lifetime: 1x lease }
  - B: acquire
    expect: { code: busy }
  - end: A-cut
  - A: confirm
  - A: { close-order: o-22, self-check: true }
  - A: release
  - B: acquire
  - B: { close-order: o-22 }
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - order-closed-once
  - progress: { after: last-fault, within: 1x lease }

controls:
  - mutate: resource-accepts-any
    expect: { order-closed-once: violated }

# The server ends A's ZooKeeper session while A is running and connected.
# Proves that A's pending write is rejected after B takes over.
name: session-expired
title: The holder's session is ended while it works
version: 1
protocol: zookeeper-sequential
lock: { name: expire-order/o-3, lease: 4s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 30s }

steps:
  - A: acquire
  - A: { close-order: o-3, park: before-send }
  - expire-session: A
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

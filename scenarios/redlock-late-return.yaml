# One of A's three servers loses its data, and stays down for longer than the longest lease.
# Proves that a delayed restart makes the data loss harmless. Compare redlock-node-forgets.
name: redlock-late-return
title: A Redlock server restarts empty after the longest lease
version: 1
protocol: redlock-plain
lock: { name: expire-order/o-22, lease: 4s, renew: off }
resource: { kind: orders, accept: any }
workers: [A, B]
limits: { run: 90s, fault: 60s }

steps:
  - cut: { worker: A, servers: [4, 5], lifetime: 10x lease }
  - A: acquire
  - A: { write: note }
  - restart-empty: { worker: A, server: 3, down: 6s }
  - B: acquire
  - B: { write: note }
  - end: A-cut
  - A: release
    expect: { outcome: fail, code: not-owner }
  - B: release

invariants:
  - mutual-exclusion: service
  - mutual-exclusion: effect
  - no-foreign-release

controls:
  - mutate: release-without-owner-check
    expect: { no-foreign-release: violated }

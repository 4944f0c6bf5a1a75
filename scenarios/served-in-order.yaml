# B is queued when A releases the lock, and C requests it at that moment.
# Proves that waiters are not overtaken and that the queue stays within its limit. Each control breaks one rule.
name: served-in-order
title: Waiters are served in order
version: 1
protocol: etcd-lease
lock: { name: build/release, lease: 5s, renew: off }
policy: { maxWaiters: 2 }
resource: { kind: orders }
workers: [A, B, C, D]
limits: { run: 90s }

steps:
  - A: acquire
  - B: { do: acquire, wait: 6x lease, later: true }
  - D: { do: acquire, later: true } # the queue is long enough for it
  - C: { do: acquire, wait: 1s } # behind B
    expect: { outcome: fail, code: busy }
  - A: { write: build }
  - A: release
  - C: acquire
    expect: { outcome: fail, code: busy } # it is B's turn
  - B: go
  - B: { write: build }
  - B: release
  - D: go
    expect: { outcome: fail, code: busy }

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - fairness

controls:
  - mutate: polls-instead-of-queueing
    expect: { fairness: violated }
  - mutate: waits-without-end
    expect: { 'policy:maxWaiters': violated }

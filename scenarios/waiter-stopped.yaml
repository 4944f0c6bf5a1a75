# B is paused until its queue entry expires. When it resumes, no waiter is ahead of it.
# Proves that a waiter must check that its own entry exists before it acts as the holder.
name: waiter-stopped
title: A paused waiter resumes after its queue entry expired
version: 1
protocol: etcd-lease
lock: { name: build/main, lease: 5s, renew: off }
resource: { kind: orders }
workers: [A, B, C]
limits: { run: 90s, fault: 60s }

steps:
  - A: acquire
  - B: { do: acquire, wait: 10x lease, later: true }
  - C: { do: acquire, wait: 1s } # behind B, which has its place by then
    expect: { outcome: fail, code: busy }
  - A: renew
  - A: { write: build }
  - pause: { worker: B, lifetime: 12x lease }
  - A: release
  - C: { do: acquire, wait: 6x lease } # B's place is before it, until its lease ends
  - C: { write: build }
  - C: release
  - resume: B
  - B: go
    expect: { outcome: fail, code: busy }
  - A: acquire
  - A: { write: build }
  - C: { write: build }
    expect: { accepted: false, code: stale-token }
  - A: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - no-stale-write-accepted

controls:
  - mutate: resource-accepts-any
    expect: { no-stale-write-accepted: violated }

# A full Redis with noeviction lets A renew and release, but rejects B's acquire.
# Proves that noeviction reduces availability, but never removes a granted lock.
name: full-server-refuses
title: A full server keeps its locks and grants no new ones
version: 1
protocol: redis-fenced
lock: { name: expire-order/o-11, lease: 10s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 60s, fault: 30s }

steps:
  - A: acquire
  - fill-memory: A
  - A: renew
  - A: { write: note }
  - A: release
  - B: acquire # although the lock is free
    expect: { outcome: fail, code: OOM }
  - end: A-fill-memory
  - B: acquire
  - B: { write: note }
  - A: release
    expect: { outcome: fail, code: not-owner }
  - B: release

invariants:
  - mutual-exclusion: service
  - mutual-exclusion: effect
  - fence-strictly-grows
  - no-foreign-release
  - progress: { after: last-fault, within: 1x lease }

controls:
  - mutate: release-without-owner-check
    expect: { no-foreign-release: violated }

# The lock's Cluster slot migrates during A's acquire. Both A and B are redirected (ASK).
# Proves that the lock stays exclusive if clients follow redirections.
name: slot-migrates
title: A slot migrates during an acquire
version: 1
protocol: redis-set-nx # one key: scripts over several are refused meanwhile (TRYAGAIN)
lock: { name: expire-order/o-30, lease: 20s, renew: off }
resource: { kind: orders, accept: any }
workers: [A, B]
limits: { run: 60s, fault: 40s }

steps:
  - migrate-slot: { worker: A, lifetime: 2x lease }
  - A: acquire # redirected
  - A: confirm # the same owner token
  - B: acquire
    expect: { outcome: fail, code: busy }
  - end: A-migrate-slot
  - A: renew
  - A: { write: note }
  - A: release
  - B: acquire
  - B: { write: note }
  - A: release
    expect: { outcome: fail, code: not-owner }
  - B: release

invariants:
  - mutual-exclusion: service
  - mutual-exclusion: effect
  - no-foreign-release
  - progress: { after: last-fault, within: 1x lease }

controls:
  - mutate: release-without-owner-check
    expect: { no-foreign-release: violated }

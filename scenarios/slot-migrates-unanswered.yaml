# A's acquire is redirected (ASK) during a migration. The new node grants it, and the reply is lost.
# Proves that the grant can exist despite the missing reply, and that a read finds it.
name: slot-migrates-unanswered
title: The reply to an acquire is lost during a slot migration
version: 1
protocol: redis-set-nx # one key: scripts over several are refused meanwhile (TRYAGAIN)
lock: { name: expire-order/o-32, lease: 20s, renew: off }
resource: { kind: orders, accept: any }
workers: [A, B]
limits: { run: 60s, fault: 40s }

steps:
  - migrate-slot: { worker: A, lifetime: 2x lease }
  - lose-reply: { worker: A, of: acquire }
  - A: acquire # redirected, granted, and unanswered
    expect: { outcome: unknown }
  - end: A-lose-reply
  - B: acquire
    expect: { outcome: fail, code: busy }
  - A: confirm # the same owner token
  - A: { write: note }
  - end: A-migrate-slot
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

# A is paused while it calls an email service that accepts no fencing token or operation ID.
# Proves that a lock cannot prevent a duplicate email, and that the final state does not reveal it.
name: effect-twice
title: A third party is called twice, but the final state looks correct
version: 1
protocol: unfenced
lock: { name: mail/invoice-20, lease: 2s, renew: off }
resource: { kind: effects, accept: any }
workers: [A, B]
limits: { run: 30s, fault: 10s }

steps:
  - A: acquire
  - A: { effect: mail-20, park: inside-effect }
  - pause: A
  - wait: { lock: absent, within: 2x lease }
  - B: acquire
  - B: { effect: mail-20 }
  - resume: A
  - A: go
  - B: release

invariants:
  - mutual-exclusion: service
  - effect-at-most-once

expect:
  effect-at-most-once:
    verdict: violated
    because: the third party takes neither a fence nor an operation id, so duplicates are possible

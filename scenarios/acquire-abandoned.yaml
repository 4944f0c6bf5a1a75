# A's acquire request is lost. A reads the lock, finds no grant, and gives up.
# Proves that an unanswered acquire is not a grant. The control proceeds without reading the lock.
name: acquire-abandoned
title: An acquire gets no reply and is abandoned
version: 1
protocol: fenced
lock: { name: import/o-18, lease: 6s, renew: off }
resource: { kind: orders, accept: any }
workers: [A, B]
limits: { run: 40s, fault: 20s }

steps:
  - lose-request: { worker: A, of: acquire }
  - A: acquire
    expect: { outcome: unknown }
  - end: A-lose-request
  - A: confirm
    expect: { outcome: fail, code: not-owner }
  - B: acquire
  - A: { write: note, self-check: true } # it has nothing to work with
    expect: { outcome: fail, code: no-grant }
  - B: { write: note }
  - B: release
  - A: acquire # a second try, with a token of its own
  - A: confirm
  - A: { write: note }
  - A: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - no-effect-without-grant

controls:
  - mutate: enters-without-confirmation
    expect: { no-effect-without-grant: violated }

# A reads an order as unpaid and is paused. The order is paid, and A retries with a new token.
# Proves that a write needs a condition on the state as well: the new token alone would be accepted.
name: paid-order-not-closed
title: A paid order is not closed by a stale decision
version: 1
protocol: fenced
lock: { name: order/o-16, lease: 2s, renew: off }
resource: { kind: orders }
workers: [A, payment]
limits: { run: 30s, fault: 10s }

steps:
  - A: acquire
  - A: { close-order: o-16, park: before-commit } # has read: open
  - pause: A
  - wait: { lock: absent, within: 2x lease }
  - payment: acquire
  - payment: { pay-order: o-16 }
  - payment: release
  - resume: A
  - A: go
    expect: { accepted: false, code: stale-token }
  - A: acquire
  - A: { close-order: o-16 } # the newest token of all
    expect: { accepted: false, code: wrong-state }
  - A: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - no-stale-write-accepted
  - paid-order-never-closed
  - progress: { after: last-fault, within: 3x lease }

controls:
  - mutate: resource-accepts-any
    expect: { paid-order-never-closed: violated }

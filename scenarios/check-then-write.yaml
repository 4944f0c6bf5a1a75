# A confirms that it holds the lock, and is paused before it writes.
# Proves that checking the lock before a write is not enough: the write itself must be conditional.
name: check-then-write
title: The holder is paused between its check and its write
version: 1
protocol: fenced
lock: { name: expire-order/o-21, lease: 2s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 30s, fault: 10s }

steps:
  - A: acquire
  - A: confirm # yes, it is A's
  - A: { close-order: o-21, self-check: true, park: before-send } # and its deadline is far
  - pause: A
  - wait: { lock: absent, within: 2x lease }
  - B: acquire
  - B: { close-order: o-21 }
  - resume: A
  - A: go
    expect: { accepted: false, code: stale-token }
  - B: { write: note }
  - B: release

invariants:
  - mutual-exclusion: service
  - mutual-exclusion: effect
  - no-stale-write-accepted
  - order-closed-once
  - takeover: { within: lease + 2s, from: pause }

controls:
  - mutate: resource-accepts-any
    expect: { no-stale-write-accepted: violated }

# A closes the order and crashes before it releases the lock. B repeats the work.
# Proves that the operation ID prevents the order from being closed twice.
name: commit-before-crash
title: The holder crashes after its commit
version: 1
protocol: fenced
lock: { name: expire-order/o-15, lease: 3s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 30s }

steps:
  - A: acquire
  - A: { close-order: o-15 }
  - crash: A
  - wait: { lock: absent, within: 2x lease }
  - B: acquire
  - B: { close-order: o-15 } # answered as done, and not done again
    expect: { accepted: true, code: duplicate }
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - order-closed-once
  - takeover: { within: lease + 2s, from: crash }
  - progress: { after: last-fault, within: 3x lease }

controls:
  - mutate: resource-accepts-any
    expect: { order-closed-once: violated }

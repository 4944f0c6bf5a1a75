# The holder crashes. By the time that its lease expires, the deadline of B's caller has passed.
# Proves that B starts no work, and that C, which has enough time, does not close the order again.
name: too-late-to-begin
title: The lock is granted after the caller's deadline
version: 1
protocol: fenced
lock: { name: expire-order/o-54, lease: 8s, renew: off }
policy: { onBusy: queue, wait: 3x lease, callerDeadline: 6s, maxWaiters: 1, workP99: 4s }
resource: { kind: orders }
workers: [A, B, C]
limits: { run: 60s }

steps:
  - A: acquire
  - A: { close-order: o-54 }
  - crash: A
  - B: { do: acquire, wait: 3x lease }
  - B: { close-order: o-54, self-check: true }
    expect: { outcome: fail, code: self-check }
  - B: release
  - C: acquire
  - C: { close-order: o-54, self-check: true }
    expect: { accepted: true, code: duplicate }
  - C: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - order-closed-once

controls:
  - mutate: begins-too-late
    expect: { 'policy:callerDeadline': violated }
  - mutate: resource-accepts-any
    expect: { order-closed-once: violated }

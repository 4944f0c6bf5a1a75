# The holder renews its lease once and crashes.
# Proves that a renewed lock still expires. The control renews with SET and no TTL, so it never expires.
name: dies-after-renewal
title: The holder crashes after a renewal
version: 1
protocol: fenced
lock: { name: cleanup/o-13, lease: 2s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 30s }

steps:
  - A: acquire
  - A: { close-order: o-13 }
  - A: renew
  - crash: A
  - B: { do: acquire, wait: 2x lease }
  - B: { close-order: o-13 }
    expect: { accepted: true, code: duplicate }
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - order-closed-once
  - progress: { after: last-fault, within: 1.5x lease }

controls:
  - mutate: renew-drops-ttl
    expect: { progress: violated }
  - mutate: resource-accepts-any
    expect: { order-closed-once: violated }

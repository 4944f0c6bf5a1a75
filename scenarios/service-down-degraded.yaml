# A cannot reach the lock service, and its declared policy is to close orders anyway.
# Proves that the resource alone prevents an order from being closed twice.
name: service-down-degraded
title: Work continues while the lock service is unreachable
version: 1
protocol: unfenced
lock: { name: expire-order/o-52, lease: 3s, renew: off, fence: resource }
policy: { onServiceDown: degrade }
resource: { kind: orders }
workers: [A, B, C]
limits: { run: 60s, fault: 40s }

steps:
  - cut: { worker: A, way: both, lifetime: 10x lease }
  - A: acquire
    expect: { outcome: unknown }
  - A: { close-order: o-52, bypass: true }
  - end: A-cut
  - B: { do: acquire, wait: 3x lease } # A's request may have arrived after all
  - B: { close-order: o-52 }
    expect: { accepted: true, code: duplicate }
  - B: release
  - C: acquire
  - C: { close-order: o-52 }
    expect: { accepted: true, code: duplicate }
  - C: release

invariants:
  - order-closed-once

controls:
  - mutate: resource-accepts-any
    expect: { order-closed-once: violated }

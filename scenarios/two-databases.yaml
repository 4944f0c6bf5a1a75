# Orders and stock are in separate databases, and the worker crashes between the two writes.
# Proves that a reconciliation can repeat both steps, and that each takes effect once.
name: two-databases
title: A worker crashes between writes to two databases
version: 1
protocol: fenced
lock: { name: expire-order/o-58, lease: 2s, renew: off }
resource: { kind: stock, stock: apart }
workers: [A, B, C]
limits: { run: 30s }

steps:
  - A: acquire
  - A: { close-order: o-58 }
  - crash: A
  - B: { do: acquire, wait: 3x lease } # the reconciliation
  - B: { close-order: o-58 }
    expect: { accepted: true, code: duplicate }
  - B: { release-stock: sku-6, operation: release/o-58 }
  - B: release
  - C: acquire # and the next one
  - C: { release-stock: sku-6, operation: release/o-58 }
    expect: { accepted: true, code: duplicate }
  - C: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - order-closed-once
  - stock-released-once

controls:
  - mutate: resource-accepts-any
    expect: { order-closed-once: violated, stock-released-once: violated }

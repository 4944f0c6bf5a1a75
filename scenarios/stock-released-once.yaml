# A worker closes an expired order, and crashes before it releases the stock.
# Proves that with an operation ID for each step, the next holder completes only the missing step.
name: stock-released-once
title: A worker crashes between closing an order and releasing its stock
version: 1
protocol: fenced
lock: { name: expire-order/o-24, lease: 2s, renew: off }
resource: { kind: stock }
workers: [A, B, C]
limits: { run: 30s }

steps:
  - A: acquire
  - A: { close-order: o-24 }
  - crash: A
  - B: { do: acquire, wait: 2x lease }
  - B: { close-order: o-24 }
    expect: { accepted: true, code: duplicate }
  - B: { release-stock: sku-2, operation: release/o-24 }
  - B: release
  - C: acquire # a third run, as a scheduler does
  - C: { close-order: o-24 }
    expect: { accepted: true, code: duplicate }
  - C: { release-stock: sku-2, operation: release/o-24 }
    expect: { accepted: true, code: duplicate }
  - C: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - order-closed-once
  - stock-released-once
  - progress: { after: last-fault, within: 2x lease }

controls:
  - mutate: resource-accepts-any
    expect: { order-closed-once: violated, stock-released-once: violated }

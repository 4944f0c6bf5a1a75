# One job locks the order and then the stock. Another locks them in reverse order, and they deadlock.
# Proves that an overall deadline resolves the deadlock. The control waits until the leases expire.
name: opposite-order
title: Two jobs take the same two locks in opposite order
version: 1
protocol: fenced
lock: { name: order/o-55, lease: 20s, renew: off }
policy: { wait: 6s, workP99: 10s }
resource: { kind: orders }
workers: [A, B]
limits: { run: 120s }

steps:
  - A: acquire
  - B: { do: acquire, lock: stock/sku-9 }
  - A: { do: acquire, lock: stock/sku-9, wait: 6s, later: true }
  - B: { do: acquire, wait: 1s } # its deadline comes first
    expect: { outcome: fail, code: busy }
  - B: { do: release, lock: stock/sku-9 }
  - A: go
  - A: { close-order: o-55 }
  - A: { do: release, lock: stock/sku-9 }
  - A: release
  - B: acquire
  - B: { do: acquire, lock: stock/sku-9 }
  - B: { close-order: o-55 }
    expect: { accepted: true, code: duplicate }
  - B: { do: release, lock: stock/sku-9 }
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - order-closed-once

controls:
  - mutate: waits-without-end
    expect: { 'policy:wait': violated, 'policy:workP99': violated }
  - mutate: resource-accepts-any
    expect: { order-closed-once: violated }

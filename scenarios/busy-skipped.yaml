# Two workers start the same job, and B finds the lock held.
# Proves that B skips this run and that its next run repeats no work. One control waits instead.
name: busy-skipped
title: A job that is already running is skipped
version: 1
protocol: fenced
lock: { name: nightly/invoices, lease: 10s, renew: off }
policy: { onBusy: skip, workP99: 5s }
resource: { kind: orders }
workers: [A, B]
limits: { run: 30s }

steps:
  - A: acquire
  - B: acquire
    expect: { outcome: fail, code: busy }
  - A: { close-order: o-53 }
  - A: release
  - B: acquire # the next run
  - B: { close-order: o-53 }
    expect: { accepted: true, code: duplicate }
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - order-closed-once

controls:
  - mutate: waits-without-end
    expect: { 'policy:onBusy': violated }
  - mutate: resource-accepts-any
    expect: { order-closed-once: violated }

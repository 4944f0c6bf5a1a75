# A legacy job or an operator writes without acquiring the lock.
# Proves that only the resource can stop this, by requiring a token. The control accepts the write.
name: bypassing-writer
title: A client writes without acquiring the lock
version: 1
protocol: fenced
lock: { name: stock/sku-5, lease: 5s, renew: off }
resource: { kind: orders }
workers: [A, cron]
limits: { run: 30s }

steps:
  - A: acquire
  - A: { write: level }
  - cron: { write: level, bypass: true }
    expect: { accepted: false, code: no-token }
  - A: { write: level }
  - A: release
  - cron: { write: level, bypass: true } # a free lock is no permission either
    expect: { accepted: false, code: no-token }
  - cron: acquire # as it should have
  - cron: { write: level }
  - cron: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - no-effect-without-grant

controls:
  - mutate: resource-accepts-any
    expect: { no-effect-without-grant: violated }

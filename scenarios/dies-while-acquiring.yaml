# A worker crashes during its acquire.
# Proves that the lock and its TTL must be set atomically. The control (SETNX, then EXPIRE) leaves no TTL.
name: dies-while-acquiring
title: A worker crashes while it acquires the lock
version: 1
protocol: fenced
lock: { name: cleanup/o-14, lease: 2s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 30s }

steps:
  - A: acquire
  - A: { close-order: o-14 }
  - A: release
  - A: { do: acquire, park: between-requests } # an atomic acquire has sent nothing yet
  - crash: A
  - B: { do: acquire, wait: 2x lease }
  - B: { close-order: o-14 }
    expect: { accepted: true, code: duplicate }
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - order-closed-once
  - progress: { after: last-fault, within: 1.5x lease }

controls:
  - mutate: expiry-in-a-second-request
    expect: { progress: violated }
  - mutate: resource-accepts-any
    expect: { order-closed-once: violated }

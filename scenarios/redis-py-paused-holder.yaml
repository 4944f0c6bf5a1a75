# Python workers use the redis-py lock, which has no fencing token, and the holder is paused.
# Proves that an owner check on release does not protect a resource that accepts every write.
name: redis-py-paused-holder
title: A paused redis-py holder overwrites newer data
version: 1
protocol: redis-set-nx
lock: { name: price/sku-7, lease: 2s, renew: off }
resource: { kind: orders, accept: any }
workers: [A, B]
worker: { command: [python3, workers/redis_py_worker.py], targets: [redis] }
limits: { run: 30s, fault: 10s }

steps:
  - A: acquire
  - A: { write: price, park: before-send }
  - pause: A
  - wait: { lock: absent, within: 2x lease }
  - B: acquire
  - B: { write: price }
  - resume: A
  - A: go # nothing refuses it
  - A: release
    expect: { outcome: fail, code: not-owner }
  - B: { write: note }
  - B: release

invariants:
  - mutual-exclusion: service
  - mutual-exclusion: effect
  - no-foreign-release
  - takeover: { within: lease + 2s, from: pause }

expect:
  mutual-exclusion:effect:
    verdict: violated
    because: without a fence the resource cannot tell the old owner from the new one

controls:
  - mutate: release-without-owner-check
    expect: { no-foreign-release: violated }

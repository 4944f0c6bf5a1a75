# The reply to A's acquire is delayed for most of the lease. B acquires the lock soon afterwards.
# Proves that a lease must be measured from the request. The control measures it from the reply.
name: deadline-from-send
title: The grant arrives late, and the lease counts from the request
version: 1
protocol: redis-fenced # its leases end to the millisecond; others' may end seconds late
lock: { name: price/sku-11, lease: 4s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 40s, fault: 20s }

steps:
  - delay: { worker: A, way: to-worker, by: 1500ms, lifetime: 8x lease }
  - A: acquire # granted immediately; the reply arrives 1.5 s later
  - end: A-delay
  - A: { write: draft, self-check: true } # some of the lease is left
  - wait: { lock: absent, within: 2x lease }
  - A: { write: price, self-check: true } # by its own clock: over, too
    expect: { outcome: fail, code: self-check }
  - B: acquire
  - B: { write: price }
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - no-step-past-deadline
  - progress: { after: last-fault, within: 3x lease }

controls:
  - mutate: deadline-from-reply
    expect: { no-step-past-deadline: violated }

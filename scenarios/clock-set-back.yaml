# The holder's wall clock is set back, so by that clock its lease does not expire.
# Proves that a monotonic clock detects the expiry in time. The control uses the wall clock.
name: clock-set-back
title: The holder's wall clock is set back
version: 1
protocol: redis-fenced # etcd and ZooKeeper tell their clients, whatever the clock
lock: { name: expire-order/o-51, lease: 2s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 30s, fault: 15s }

steps:
  - A: acquire
  - clock-jump: { worker: A, by: 1h, way: back, lifetime: 5x lease }
  - wait: { lock: absent, within: 2x lease }
  - B: acquire
  - B: { close-order: o-51 }
  - A: { close-order: o-51, self-check: true }
    expect: { outcome: fail, code: self-check }
  - end: A-clock-jump
  - B: { write: note }
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - no-step-past-deadline
  - progress: { after: last-fault, within: 3x lease }

controls:
  - mutate: deadline-by-wall-clock
    expect: { no-step-past-deadline: violated }

# The holder's wall clock is set forward, so by that clock its lease has expired.
# Proves that a holder with a monotonic clock finishes its work. The control abandons a valid lock.
name: clock-set-forward
title: The holder's wall clock is set forward
version: 1
protocol: fenced
lock: { name: expire-order/o-61, lease: 10s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 30s, fault: 15s }

steps:
  - A: acquire
  - clock-jump: { worker: A, by: 1h, way: forward }
  - A: { close-order: o-61, self-check: true }
  - B: acquire # A's lock is as good as before
    expect: { outcome: fail, code: busy }
  - end: A-clock-jump
  - A: release
  - B: acquire
  - B: { write: note }
  - B: release

invariants:
  - mutual-exclusion: service
  - sql:
      {
        name: order-closed,
        query: SELECT id FROM orders WHERE status = 'closed',
        rows: 1,
        when: [after],
      }

controls:
  - mutate: deadline-by-wall-clock
    expect: { order-closed: violated }

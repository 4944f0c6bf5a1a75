# A is paused halfway through a batch of three orders. B restarts the batch.
# Proves that completed orders are not processed twice, and that each order rejects A's stale token.
name: batch-half-done
title: A batch is taken over when it is half done
version: 1
protocol: fenced
lock: { name: batch/expired, lease: 3s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 40s, fault: 15s }

steps:
  - A: acquire
  - A: { close-order: o-1 }
  - A: { close-order: o-2, park: before-send }
  - pause: A
  - wait: { lock: absent, within: 2x lease }
  - B: acquire
  - B: { close-order: o-1 }
    expect: { accepted: true, code: duplicate }
  - B: { close-order: o-2 }
  - B: { close-order: o-3 }
  - resume: A
  - A: go
    expect: { accepted: false, code: stale-token }
  - A: { close-order: o-3 }
    expect: { accepted: false, code: stale-token }
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - no-stale-write-accepted
  - order-closed-once
  - takeover: { within: lease + 2s, from: pause }
  - sql:
      {
        name: all-closed,
        query: SELECT id FROM orders WHERE status = 'closed',
        rows: 3,
        when: [after],
      }

controls:
  - mutate: resource-accepts-any
    expect: { no-stale-write-accepted: violated, order-closed-once: violated }

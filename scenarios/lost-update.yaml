# A reads a balance and is paused past its lease. B and C each take over and write.
# Proves that a lock alone does not prevent lost updates: A overwrites C's update.
name: lost-update
title: A paused holder overwrites newer updates
version: 1
protocol: unfenced
lock: { name: balance/acc-7, lease: 2s, renew: off }
resource: { kind: orders, accept: any }
workers: [A, B, C]
limits: { run: 60s, fault: 40s }

steps:
  - A: acquire
  - A: { write: balance, value: by-A, park: before-commit }
  - pause: { worker: A, lifetime: 10x lease }
  - wait: { lock: absent, within: 3x lease }
  - B: acquire
  - B: { write: balance, value: by-B }
  - wait: { lock: absent, within: 3x lease }
  - C: acquire
  - C: { write: balance, value: by-C }
  - wait: { lock: absent, within: 3x lease }
  - resume: A
  - A: go

invariants:
  - mutual-exclusion: service
  - sql:
      { name: last-update-kept, query: SELECT value FROM registers WHERE value <> 'by-C', rows: 0 }

expect:
  last-update-kept:
    verdict: violated
    because: the resource cannot detect that A's lease expired, so the last write wins

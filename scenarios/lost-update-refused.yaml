# The same steps as lost-update, but the balance stores the highest token that wrote to it.
# Proves that A's late write is rejected and C's update remains. The control omits the token check.
name: lost-update-refused
title: A fencing token prevents a lost update
version: 1
protocol: fenced
lock: { name: balance/acc-8, lease: 2s, renew: off }
resource: { kind: orders }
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
    expect: { accepted: false, code: stale-token }

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - no-stale-write-accepted
  - sql:
      { name: last-update-kept, query: SELECT value FROM registers WHERE value <> 'by-C', rows: 0 }

controls:
  - mutate: resource-accepts-any
    expect: { last-update-kept: violated }

# Twelve clients retry the lock immediately after each refusal, while A holds and renews it.
# Proves that the retries neither block renewals nor cause a double grant. Compare retry-jitter.
name: retry-herd
title: Many clients retry without backoff
version: 1
protocol: fenced
lock: { name: expire-order/o-27, lease: 3s, renew: 500ms }
resource: { kind: orders }
workers: [A, B]
limits: { run: 60s, fault: 30s }

steps:
  - A: acquire
  - A: { write: note }
  - retry-herd: { worker: A, clients: 12 }
  - A: renew
  - A: { write: note }
  - A: release
  - B: { do: acquire, wait: 5x lease } # one of the crowd
  - end: A-retry-herd
  - B: { write: note }
  - A: { write: note }
    expect: { accepted: false, code: stale-token }
  - A: release
    expect: { outcome: fail, code: not-owner }
  - B: release

invariants:
  - mutual-exclusion: service
  - mutual-exclusion: effect
  - fence-strictly-grows
  - no-stale-write-accepted
  - progress: { after: last-fault, within: 3x lease }

controls:
  - mutate: resource-accepts-any
    expect: { no-stale-write-accepted: violated }

# A leader is paused, a new leader writes its epoch to every shard, and the old leader resumes.
# Proves that an epoch protects a shard only after it has been written to that shard.
name: two-leaders
title: An old leader resumes after a new one has taken over
version: 1
protocol: fenced
lock: { name: leader/index, lease: 2s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 30s, fault: 15s }

steps:
  - A: acquire
  - A: { write: shard-1 }
  - A: { write: shard-2, park: before-send }
  - pause: A
  - wait: { lock: absent, within: 2x lease }
  - B: acquire
  - B: { write: shard-1, value: epoch }
  - B: { write: shard-2, value: epoch } # nothing of A was there yet
  - resume: A
  - A: go
    expect: { accepted: false, code: stale-token }
  - A: { write: shard-1 }
    expect: { accepted: false, code: stale-token }
  - B: { write: shard-2 }
  - B: release

invariants:
  - mutual-exclusion: service
  - mutual-exclusion: effect
  - fence-strictly-grows
  - no-stale-write-accepted
  - takeover: { within: lease + 2s, from: pause }

controls:
  - mutate: resource-accepts-any
    expect: { no-stale-write-accepted: violated }

# A holds the lock on a bare majority of the Redlock servers. One of them restarts empty, which gives B a majority.
# Proves that such a restart grants the lock twice. The token counter is on the first server, which keeps its data.
name: redlock-vote-lost
title: One server of a bare majority restarts empty
version: 1
protocol: fenced
lock: { name: expire-order/o-42, lease: 30s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 120s, fault: 60s }

steps:
  - A: acquire
  - A: { close-order: o-42, park: before-send }
  - lose-vote: A # inconclusive if A still has a majority
  - B: acquire
  - B: { close-order: o-42 }
  - A: go
    expect: { accepted: false, code: stale-token }
  - A: renew
    expect: {} # any reply: A may also have lost its connection
  - A: release
    expect: {}
  - B: { write: note }
  - B: release

invariants:
  - order-closed-once
  - mutual-exclusion: service
  - mutual-exclusion: effect
  - fence-strictly-grows
  - no-stale-write-accepted
  - no-foreign-release
  - no-foreign-renewal
  - progress: { after: last-fault, within: 3x lease }

report-only:
  - mutual-exclusion: belief

expect:
  mutual-exclusion:service:
    verdict: violated
    because: a server that lost the grant voted again

controls:
  - mutate: resource-accepts-any
    expect: { order-closed-once: violated, no-stale-write-accepted: violated }

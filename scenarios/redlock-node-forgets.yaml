# One of A's three Redlock servers restarts without its data, which gives B a majority.
# Proves that such a server must stay down for the longest lease. Compare redlock-late-return.
name: redlock-node-forgets
title: One server of a majority is restarted empty
version: 1
protocol: redlock-plain
lock: { name: expire-order/o-20, lease: 30s, renew: off }
resource: { kind: orders, accept: any }
workers: [A, B]
limits: { run: 90s, fault: 60s }

steps:
  - cut: { worker: A, servers: [4, 5] } # A has no more than a majority
  - A: acquire
  - restart-empty: { worker: A, server: 3 }
  - B: acquire # on 3, 4 and 5
  - B: { write: note }
  - A: { write: note }
  - B: release

invariants:
  - mutual-exclusion: service
  - mutual-exclusion: effect

expect:
  mutual-exclusion:service:
    verdict: violated
    because: a server that lost the grant voted again
  mutual-exclusion:effect:
    verdict: violated
    because: without a fence the resource cannot tell the two holders apart

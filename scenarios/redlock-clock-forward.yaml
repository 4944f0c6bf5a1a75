# The wall clock of one of A's three Redlock servers is set forward, which gives B a majority.
# Proves that Redlock depends on the clock of every server. Compare redlock-node-forgets.
name: redlock-clock-forward
title: The wall clock of one server of a majority is set forward
version: 1
protocol: redlock-plain
lock: { name: expire-order/o-63, lease: 30s, renew: off }
resource: { kind: orders, accept: any }
workers: [A, B]
limits: { run: 90s, fault: 60s }

steps:
  - cut: { worker: A, servers: [4, 5] } # A has no more than a majority
  - A: acquire
  - server-clock-jump: { worker: A, server: 3, by: 1m }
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
    because: a server whose clock had ended the grant voted again
  mutual-exclusion:effect:
    verdict: violated
    because: without a fence the resource cannot tell the two holders apart

# A Redis without persistence restarts while A holds the lock. B acquires it with token 1 again.
# Proves that a fencing token is only as durable as its counter: two holders have the same token.
name: restarted-empty
title: The server restarts without the lock or its fencing counter
version: 1
protocol: redis-fenced
lock: { name: expire-order/o-8, lease: 30s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 60s, fault: 30s }

steps:
  - A: acquire
  - A: { write: note }
  - restart-empty: A
  - B: acquire
  - A: release
    expect: { outcome: fail, code: not-owner }
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - no-foreign-release

expect:
  mutual-exclusion:service:
    verdict: violated
    because: the server lost the grant while its holder kept working
  fence-strictly-grows:
    verdict: violated
    because: the fencing counter was lost in the restart

controls:
  - mutate: release-without-owner-check
    expect: { no-foreign-release: violated }

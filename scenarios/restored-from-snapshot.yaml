# Redis is restored from a snapshot taken before A's grant, so B receives A's fencing token.
# Proves that restoring a backup rolls back the fencing counter.
name: restored-from-snapshot
title: The server is restored from a snapshot older than the lock
version: 1
protocol: redis-fenced
lock: { name: expire-order/o-15, lease: 30s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 60s, fault: 30s }

steps:
  - B: acquire # fence 1 lasts
  - B: release
  - keep-data: A
  - A: acquire
  - A: { write: note }
  - restart-older: { worker: A, from: snapshot }
  - B: acquire # with A's token
  - B: { write: note }
    expect: { accepted: false, code: fence-fault }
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
    because: the fencing counter was rolled back with the data

controls:
  - mutate: release-without-owner-check
    expect: { no-foreign-release: violated }

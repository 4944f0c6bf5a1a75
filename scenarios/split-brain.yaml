# A partition cuts the primary or leader from its peers. A reaches only that server, and B only the rest.
# Proves that Redis then grants the lock twice, with the same token, and that etcd and ZooKeeper do not.
name: split-brain
title: A partition leaves a worker on each side
version: 1
protocol: fenced
lock: { name: expire-order/o-44, lease: 30s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 120s, fault: 60s }

steps:
  - A: acquire
  - A: release
  - partition: A
  - A: { do: acquire, optional: true } # a member without a quorum refuses
  - B: acquire # waits for the election
  - B: { write: note }
  - B: release
  - end: A-partition

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows

expect:
  mutual-exclusion:service:
    verdict: violated
    targets: [redis-sentinel, redis-cluster]
    because: the isolated primary grants the lock before it misses its replicas, and its successor grants it again
  fence-strictly-grows:
    verdict: violated
    targets: [redis-sentinel, redis-cluster]
    because: both primaries count on from the same token

controls:
  - mutate: fence-does-not-grow
    expect: { fence-strictly-grows: violated }

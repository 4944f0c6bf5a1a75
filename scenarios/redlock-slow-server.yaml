# A majority grants A the lock, but one reply arrives after the lease has expired.
# Proves that Redlock validity is measured from the first request, not from the last reply.
name: redlock-slow-server
title: A slow server uses up the validity of a grant
version: 1
protocol: redlock-fenced
lock: { name: expire-order/o-24, lease: 1s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 60s, fault: 40s }

steps:
  - delay: { worker: A, by: 550ms, way: to-worker, servers: [1], lifetime: 20s } # the fence is there, too
  - A: acquire
    expect: { outcome: fail, code: no-validity }
  - B: acquire
  - B: { write: note }
  - B: release
  - end: A-delay
  - A: acquire
  - A: { write: note }
  - B: { write: note }
    expect: { accepted: false, code: stale-token }
  - A: release

invariants:
  - mutual-exclusion: service
  - mutual-exclusion: effect
  - fence-strictly-grows
  - no-stale-write-accepted
  - progress: { after: last-fault, within: 3x lease }

controls:
  - mutate: resource-accepts-any
    expect: { no-stale-write-accepted: violated }

# A is paused just before its write, and a replica or a follower is killed. B takes over, and A resumes.
# Proves that the lock changes hands without that server, and that the server rejoins afterwards.
name: replica-lost
title: A replica is lost while the lock changes hands
version: 1
protocol: fenced
lock: { name: expire-order/o-42, lease: 3s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 120s, fault: 60s }

steps:
  - A: acquire
  - A: { close-order: o-42, park: before-send }
  - pause: { worker: A, lifetime: 120s }
  - lose-replica: { worker: A, lifetime: 120s }
  - wait: { lock: absent, within: 6x lease, cause: any }
  - B: { do: acquire, wait: 2x lease }
  - B: { close-order: o-42 }
  - resume: A
  - A: go
    expect: { accepted: false, code: stale-token }
  - A: renew
    expect: {} # any reply: A may also have lost its connection
  - A: release
    expect: {}
  - B: { write: note }
  - B: release
  - end: A-lose-replica # inconclusive if the server came back earlier
  - B: { do: acquire, wait: 2x lease } # the lock works after the last fault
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
  - takeover: { within: lease + 2s, from: pause } # the server fault can take longer

controls:
  - mutate: resource-accepts-any
    expect: { order-closed-once: violated, no-stale-write-accepted: violated }

# A is paused just before its write, and the leader fails. Another member is elected, B takes over, and A resumes.
# Proves that the lock still expires after an election, although etcd resets its lease.
name: leader-changed
title: The cluster leader fails while a lock is held
version: 1
protocol: fenced
lock: { name: expire-order/o-42, lease: 4s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 120s, fault: 60s }

steps:
  - A: acquire
  - A: { close-order: o-42, park: before-send }
  - pause: { worker: A, lifetime: 120s }
  - change-leader: A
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

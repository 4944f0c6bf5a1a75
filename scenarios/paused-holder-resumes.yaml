# A is paused just before its write. Its lease expires, B takes over and finishes, and A resumes.
# Proves that A's write is rejected and that its release leaves B's lock. Each control removes one protection.
name: paused-holder-resumes
title: The old holder resumes after its lease expired
version: 1
protocol: fenced
lock: { name: expire-order/o-42, lease: 2s, renew: off }
resource: { kind: orders, accept: greater-or-equal }
workers: [A, B]
limits: { run: 30s, fault: 10s }

steps:
  - A: acquire
  - A: { close-order: o-42, park: before-send } # ready to send, but not sent
  - pause: A # its whole process group, timers and all
  - wait: { lock: absent, within: 2x lease } # as the server sees it, and by expiry
  - B: acquire
  - B: { close-order: o-42 }
  - resume: A
  - A: go # the parked write leaves: same attempt, same token
    expect: { accepted: false, code: stale-token }
  - A: renew
    expect: { outcome: fail, code: not-owner } # nor may it lengthen B's lease
  - A: release
    expect: { outcome: fail, code: not-owner } # the observer reads B's record before and after
  - B: { write: note } # B still works
  - B: release

invariants:
  - mutual-exclusion: service
  - mutual-exclusion: effect
  - fence-strictly-grows
  - no-stale-write-accepted
  - no-foreign-release
  - no-foreign-renewal
  - order-closed-once
  - takeover: { within: lease + 2s, from: pause }
  - progress: { after: last-fault, within: 3x lease }

report-only:
  - mutual-exclusion: belief # overlaps here, and may: A is frozen, not wrong

controls:
  - mutate: resource-accepts-any
    expect: { no-stale-write-accepted: violated }
  - mutate: release-without-owner-check
    expect: { no-foreign-release: violated }

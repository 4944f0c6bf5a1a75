# The job takes longer than its lease, without any fault. B takes over, and then A writes and unlocks.
# Proves that A's last write is rejected, and that its unlock leaves B's lock.
name: unlock-after-expiry
title: The job outlives its lease, then unlocks
version: 1
protocol: fenced
lock: { name: nightly/report, lease: 2s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 30s }

steps:
  - A: acquire
  - A: { write: report }
  - wait: { lock: absent, within: 2x lease } # A keeps computing
  - B: acquire
  - B: { write: report }
  - A: { write: report }
    expect: { accepted: false, code: stale-token }
  - A: release
    expect: { outcome: fail, code: not-owner }
  - B: { write: report }
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - no-stale-write-accepted
  - no-foreign-release
  - progress: { after: last-fault, within: 2x lease }

controls:
  - mutate: resource-accepts-any
    expect: { no-stale-write-accepted: violated }
  - mutate: release-without-owner-check
    expect: { no-foreign-release: violated }

# The reply to A's release is lost. B acquires the lock, and A retries the release.
# Proves that an owner check makes a release safe to retry. The control deletes B's lock.
name: release-unanswered
title: A release's reply is lost, and the release is retried
version: 1
protocol: fenced
lock: { name: cleanup/o-60, lease: 10s, renew: off }
resource: { kind: orders }
workers: [A, B, C]
limits: { run: 40s, fault: 20s }

steps:
  - A: acquire
  - A: { close-order: o-60 }
  - lose-reply: { worker: A, of: release }
  - A: release
    expect: { outcome: unknown }
  - end: A-lose-reply
  - B: acquire
  - A: release
    expect: { outcome: fail, code: not-owner }
  - C: acquire
    expect: { outcome: fail, code: busy }
  - B: { write: note }
  - A: { write: note }
    expect: { accepted: false, code: stale-token }
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - no-stale-write-accepted
  - no-foreign-release

controls:
  - mutate: release-without-owner-check
    expect: { no-foreign-release: violated }
  - mutate: resource-accepts-any
    expect: { no-stale-write-accepted: violated }

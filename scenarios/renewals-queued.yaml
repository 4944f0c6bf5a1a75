# A is paused, and resumes with overdue renewals for a lock that B now holds.
# Proves that a renewal must check the owner atomically. The control extends any holder's lock.
name: renewals-queued
title: A resumed holder tries to renew the next holder's lock
version: 1
protocol: fenced
lock: { name: feed/o-12, lease: 2s, renew: 500ms }
resource: { kind: orders }
workers: [A, B]
limits: { run: 30s, fault: 15s }

steps:
  - A: acquire
  - A: { close-order: o-12, park: before-send }
  - pause: A # its timers, too
  - wait: { lock: absent, within: 3x lease }
  - B: acquire
  - B: { close-order: o-12 }
  - resume: A
  - A: go
    expect: { accepted: false, code: stale-token }
  - A: renew
    expect: { outcome: fail, code: not-owner }
  - B: renew # its own still counts
  - B: { write: note }
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - no-stale-write-accepted
  - no-foreign-renewal

controls:
  - mutate: resource-accepts-any
    expect: { no-stale-write-accepted: violated }
  - mutate: renew-without-owner-check
    expect: { no-foreign-renewal: violated }

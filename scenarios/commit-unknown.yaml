# The reply to A's commit is lost. A retries it, and so does the next holder.
# Proves that a retry with the same operation ID returns the first result and has no further effect.
name: commit-unknown
title: A commit's reply is lost, and the commit is retried
version: 1
protocol: fenced
lock: { name: expire-order/o-17, lease: 8s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 40s, fault: 20s }

steps:
  - A: acquire
  - lose-reply: { worker: A, of: write }
  - A: { close-order: o-17 }
    expect: { outcome: unknown }
  - end: A-lose-reply
  - A: { close-order: o-17 } # same token, same operation
    expect: { accepted: true, code: duplicate }
  - A: release
  - B: acquire
  - B: { close-order: o-17 } # another token, same operation
    expect: { accepted: true, code: duplicate }
  - B: { write: note }
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - order-closed-once
  - progress: { after: last-fault, within: 1x lease }

controls:
  - mutate: resource-accepts-any
    expect: { order-closed-once: violated }

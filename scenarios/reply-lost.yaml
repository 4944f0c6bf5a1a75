# The server grants the lock, but the reply is lost, so the worker does not know that it holds it.
# Proves that the grant blocks other workers, and that a read with the same owner token recovers it.
name: reply-lost
title: The reply to an acquire is lost
version: 1
protocol: fenced
lock: { name: import/o-8, lease: 6s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 40s, fault: 20s }

steps:
  - lose-reply: { worker: A, of: acquire }
  - A: acquire
    expect: { outcome: unknown }
  - B: acquire
    expect: { outcome: fail }
  - A: confirm
  - A: { close-order: o-8 }
  - end: A-lose-reply
  - A: release
  - B: acquire
  - B: { write: note }
  - A: { write: note }
    expect: { accepted: false, code: stale-token }
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - no-stale-write-accepted
  - sql:
      {
        name: import-done,
        query: SELECT id FROM orders WHERE status = 'closed',
        rows: 1,
        when: [after],
      }

controls:
  - mutate: retries-with-new-token
    expect: { import-done: violated }
  - mutate: resource-accepts-any
    expect: { no-stale-write-accepted: violated }

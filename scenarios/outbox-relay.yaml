# Workers crash between committing a command to the outbox, sending it, and marking it as sent.
# Proves that the operation ID, not the lock, makes the command take effect exactly once.
name: outbox-relay
title: Workers crash at each step of an outbox relay
version: 1
protocol: fenced
lock: { name: ship/o-61, lease: 3s, renew: off }
resource: { kind: effects }
workers: [A, B, relay-1, relay-2]
limits: { run: 60s }

steps:
  - A: acquire
  - A: { enqueue: ship-61 }
  - crash: A
  - relay-1: { relay: ship-61, park: inside-effect } # sent, and not noted
  - crash: relay-1
  - relay-2: { relay: ship-61 }
    expect: { accepted: true, code: duplicate }
  - B: { do: acquire, wait: 3x lease }
  - B: { enqueue: ship-61 } # it cannot know, and decides the same again
    expect: { accepted: true, code: duplicate }
  - relay-2: { relay: ship-61 }
    expect: { outcome: fail, code: nothing-to-send }
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - sql: { name: nothing-left, query: SELECT id FROM outbox WHERE sent_seq IS NULL, rows: 0 }
  - sql: { name: sent-once, query: SELECT operation_id FROM effects, rows: 1, when: [after] }

controls:
  - mutate: resource-accepts-any
    expect: { sent-once: violated }

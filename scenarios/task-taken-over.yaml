# An agent loses its lease between two tool calls. Another continues from the checkpoint.
# Proves that the old attempt's checkpoint and result are rejected, and that each call takes effect once.
name: task-taken-over
title: A long task changes hands between two tool calls
version: 1
protocol: fenced
lock: { name: task/t-9, lease: 2s, renew: off }
resource: { kind: tasks }
workers: [A, B]
limits: { run: 40s, fault: 15s }

steps:
  - A: acquire
  - A: { claim-task: t-9, value: '2000', operation: claim-1 }
  - A: { effect: search, operation: t-9/search }
  - A: { checkpoint: t-9, value: searched }
  - A: { checkpoint: t-9, value: half the answer, park: before-send }
  - pause: A
  - wait: { lock: absent, within: 2x lease }
  - B: acquire
  - B: { claim-task: t-9, value: '2000', operation: claim-2 }
  - B: { effect: search, operation: t-9/search } # resolved by its key, not made again
    expect: { accepted: true, code: duplicate }
  - B: { checkpoint: t-9, value: answered }
  - resume: A
  - A: go
    expect: { accepted: false, code: stale-token }
  - A: { effect: send, operation: t-9/send, self-check: true } # no further call
    expect: { outcome: fail, code: self-check }
  - B: { effect: send, operation: t-9/send }
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - stale-checkpoint-refused
  - no-stale-write-accepted
  - effect-at-most-once
  - takeover: { within: lease + 2s, from: pause }

controls:
  - mutate: resource-accepts-any
    expect: { stale-checkpoint-refused: violated, effect-at-most-once: violated }

# A is paused while it sends an email, and the next holder tries to send it too.
# Proves that an irreversible action is not restarted while its outcome is unknown.
name: effect-in-doubt
title: The holder is paused while it sends an email
version: 1
protocol: fenced
lock: { name: mail/invoice-19, lease: 2s, renew: off }
resource: { kind: effects }
workers: [A, B]
limits: { run: 30s, fault: 10s }

steps:
  - A: acquire
  - A: { effect: mail-19, park: inside-effect }
  - pause: A
  - wait: { lock: absent, within: 2x lease }
  - B: acquire
  - B: { effect: mail-19 }
    expect: { accepted: false, code: effect-in-doubt }
  - resume: A
  - A: go # sent once; its completion is late
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - effect-at-most-once
  - takeover: { within: lease + 2s, from: pause }

controls:
  - mutate: resource-accepts-any
    expect: { effect-at-most-once: violated }

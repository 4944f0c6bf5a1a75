# The library's renewal timer stops. The worker is not notified and keeps working.
# Proves that automatic renewal still requires a local deadline, and that fencing rejects late writes.
name: watchdog-stops
title: Background renewals stop without notice
version: 1
protocol: fenced
lock: { name: report/weekly, lease: 3s, renew: 700ms, renewals: 2 }
resource: { kind: orders }
workers: [A, B]
limits: { run: 40s }

steps:
  - A: acquire
  - A: { write: report }
  - A: { close-order: o-31, park: before-send } # the next step, checked in good time
  - wait: { lock: absent, within: 3x lease } # two renewals, then none
  - B: acquire
  - B: { close-order: o-31 }
  - A: go
    expect: { accepted: false, code: stale-token }
  - A: { write: report, self-check: true } # its own clock knows, too
    expect: { outcome: fail, code: self-check }
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - no-stale-write-accepted
  - order-closed-once

controls:
  - mutate: resource-accepts-any
    expect: { no-stale-write-accepted: violated }

# Each holder writes its progress twice with one token.
# Proves that the resource must accept an equal token. The control requires a greater one and loses valid writes.
name: written-twice
title: A holder writes twice under one token
version: 1
protocol: fenced
lock: { name: import/o-57, lease: 10s, renew: off }
resource: { kind: orders }
workers: [A, B]
limits: { run: 30s }

steps:
  - A: acquire
  - A: { write: progress, value: '10' }
  - A: { write: progress, value: '20' }
  - A: release
  - B: acquire
  - B: { write: progress, value: '30' }
  - B: { write: progress, value: '40' }
  - B: release

invariants:
  - mutual-exclusion: service
  - fence-strictly-grows
  - sql:
      { name: last-progress-kept, query: SELECT value FROM registers, value: '40', when: [after] }

controls:
  - mutate: resource-wants-greater
    expect: { last-progress-kept: violated }

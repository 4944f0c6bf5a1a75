# Requires the fault disk-stall in the context: see docs/reference/server-faults.md. Reproduces etcd#15247.
name: stalled-leader
title: The leader's disk stalls while A renews its lease
version: 1
protocol: fenced
lock: { name: job, lease: 8s, renew: 1s }
resource: { kind: orders }
workers: [A, B]
steps:
  - A: acquire
  - disk-stall: A
  - { B: { do: acquire, wait: 18s }, expect: {} } # the leader stalls at this write
  - end: A-disk-stall
  - { A: release, expect: {} }
  - { B: release, expect: {} }
  - A: { do: acquire, wait: 2x lease }
invariants: [no-early-expiry, fence-strictly-grows]
controls:
  - { mutate: fence-does-not-grow, expect: { fence-strictly-grows: violated } }

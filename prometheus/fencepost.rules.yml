# Alerts over the metrics of `fencepost watch --metrics`. Copy it, and set the thresholds to your
# locks: labels are the target and the group of a lock (its name without ids).
groups:
  - name: fencepost
    rules:
      - alert: FencepostLongHold
        # A leader is meant to keep its lock.
        expr: >-
          fencepost_lock_held_seconds{group!~"(?i)(.*[^a-z])?(leader|election|elector)([^a-z].*)?"} > 15 * 60
          unless fencepost_locks_elections == fencepost_locks
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: 'a lock of {{ $labels.group }} on {{ $labels.target }} has had one owner for {{ $value | humanizeDuration }}'
          description: >-
            Its holder may be stuck, or may have stopped. Check it with fencepost ls --stuck.
      - alert: FencepostTargetUnreachable
        expr: fencepost_target_up == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'fencepost cannot read {{ $labels.target }}'
          description: >-
            Its locks are not recorded, and their alerts cannot fire. Check the server and the
            account with fencepost context test.
      - alert: FencepostTargetNotWatched
        # A watch that starts during an outage exits, so it reports no 0.
        expr: >-
          max by (target) (max_over_time(fencepost_target_up[1d]))
          unless on (target) fencepost_target_up
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'no watch reports on {{ $labels.target }}'
          description: >-
            The watch has stopped, cannot be scraped, or could not reach the target when it started.
            Check its log.
      - alert: FencepostHotLock
        expr: fencepost_lock_waiters > 20
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $value }} clients are waiting for locks of {{ $labels.group }} on {{ $labels.target }}'
          description: >-
            The queue has been long for five minutes: the lock is held for too long, or covers too
            many resources. fencepost_hot_lock_waiters lists the busiest locks.
      - alert: FencepostLateRenewal
        expr: >-
          fencepost_lease_left_before_renewal_ratio < 1 / 3
          or increase(fencepost_renewals_missed_total[10m]) > 0
        labels:
          severity: warning
        annotations:
          summary: 'leases of {{ $labels.group }} on {{ $labels.target }} are renewed late'
          description: >-
            Less than a third of the lease was left at a renewal, or a renewal was missed. Another
            delay can make the holder lose the lock. Check the holder for pauses.
      - alert: FencepostNoTtl
        expr: fencepost_locks_no_ttl > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: '{{ $value }} locks of {{ $labels.group }} on {{ $labels.target }} have no TTL'
          description: These locks never expire. List them with fencepost ls --stuck.
      - alert: FencepostStaleFenceRefused
        # The last part: a counter that begins above 0 has not increased yet.
        expr: >-
          increase(fencepost_stale_fence_refusals_total[10m]) > 0
          or increase(fencepost_resource_stale_refusals_total[10m]) > 0
          or (fencepost_resource_stale_refusals_total > 0
              unless fencepost_resource_stale_refusals_total offset 10m)
        labels:
          severity: warning
        annotations:
          summary: 'a resource refused stale work under locks of {{ $labels.group }}'
          description: >-
            A holder wrote after it had lost its lock. The write was rejected; find out why the
            holder was late.
      - alert: FencepostFenceRegression
        # The second part: a counter that begins above 0 has not increased yet.
        expr: >-
          increase(fencepost_fence_anomalies_total{kind=~"fell|repeated"}[10m]) > 0
          or (fencepost_fence_anomalies_total{kind=~"fell|repeated"} > 0
              unless fencepost_fence_anomalies_total offset 10m)
        labels:
          severity: critical
        annotations:
          summary: 'a fence of {{ $labels.group }} on {{ $labels.target }} {{ $labels.kind }}'
          description: >-
            Fencing tokens must increase, or a resource may accept writes from a stale holder.
            Check whether the counter was restored from a backup or lost in a failover.

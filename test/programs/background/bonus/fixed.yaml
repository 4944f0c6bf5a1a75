version: 1
name: bonus
app:
  command: [.venv/bin/huey_consumer, tasks.huey]
  mode: service
  env:
    VARIANT: fixed
    REDIS_URL: ${lock.url}
  enqueue: .venv/bin/python -c "import tasks; tasks.grant_bonus()"
lock:
  system: redis
invariants:
  - serial: { name: same-as-serial }
  - command: { name: granted-once, run: 'redis-cli -u "$REDIS_URL" GET balance', value: 10 }
# The lock has no expiry, so a pause cannot end its lease.
faults: [overlap, lock-request]

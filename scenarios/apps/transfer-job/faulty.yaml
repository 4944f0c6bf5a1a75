version: 1
name: transfer-job
app:
  command: [node, faulty.js, '1', '2']
  env:
    REDIS_URL: ${lock.url}
  b:
    command: [node, faulty.js, '2', '1']
lock: { system: redis, name: 'lock:account:*' }
faults: [overlap]

version: 1
name: acquire-reserves
app:
  command: [sh, reserve.sh, fixed]
  env: { REDIS_URL: '${lock.url}' }
lock: { system: redis, name: 'lock:order' }
prepare:
  - redis-cli -u "$REDIS_URL" SET stock 10

# Waits for longer than a lease, and then charges without the lock.
. "$(dirname "$0")/kit.sh"
for try in $(seq 12); do lock && break; sleep .2; done
if [ -z "$(redis GET invoice:1)" ]; then
  charge
  redis SET invoice:1 paid
fi
unlock

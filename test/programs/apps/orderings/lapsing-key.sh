# Charges twice after a pause that outlasts its claim, which lasts longer than its lease.
. "$(dirname "$0")/kit.sh"
lock || exit 0
if [ "$(redis SET invoice:1 charging NX PX 3000)" = OK ]; then
  charge
  redis SET invoice:1 paid
fi
unlock

# Correct. Under its lock, it copies a value of the prepared data into an order, once.
. "$(dirname "$0")/kit.sh"
lock || exit 0
seed=$(redis GET seed)
sleep 0.5
redis HSETNX order seed "$seed"
unlock

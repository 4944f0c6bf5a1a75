package example;

import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.springframework.context.annotation.Profile;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

/** Bug: Spring commits after run() returns, so the lock is released before the COMMIT. */
@Component
@Profile("lock-in-transaction")
class LockInTransaction {
  private final RLock lock;
  private final Orders orders;

  LockInTransaction(RedissonClient redisson, Orders orders) {
    this.lock = redisson.getLock("lock:close-orders");
    this.orders = orders;
  }

  @Scheduled(fixedDelayString = "${orders.close-interval}")
  @Transactional
  public void run() {
    if (!lock.tryLock()) return;
    try {
      orders.closeUnpaid();
    } finally {
      lock.unlock();
    }
  }
}

package example;

import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.springframework.context.annotation.Profile;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** Commits before the release. Bug: a pause also stops the watchdog, and the job then writes without the lock. */
@Component
@Profile("lock-around-transaction")
class LockAroundTransaction {
  private final RLock lock;
  private final Orders orders;

  LockAroundTransaction(RedissonClient redisson, Orders orders) {
    this.lock = redisson.getLock("lock:close-orders");
    this.orders = orders;
  }

  @Scheduled(fixedDelayString = "${orders.close-interval}")
  public void run() {
    if (!lock.tryLock()) return;
    try {
      orders.closeUnpaid();
    } finally {
      lock.unlock();
    }
  }
}

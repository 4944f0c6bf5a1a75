package example;

import org.redisson.api.RFencedLock;
import org.redisson.api.RedissonClient;
import org.springframework.context.annotation.Profile;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** Bug: the lock issues a fencing token, but the database never sees it. */
@Component
@Profile("token-unused")
class TokenUnused {
  private final RFencedLock lock;
  private final Orders orders;

  TokenUnused(RedissonClient redisson, Orders orders) {
    this.lock = redisson.getFencedLock("lock:close-orders");
    this.orders = orders;
  }

  @Scheduled(fixedDelayString = "${orders.close-interval}")
  public void run() {
    Long token = lock.tryLockAndGetToken();
    if (token == null) return;
    try {
      orders.closeUnpaid();
    } finally {
      lock.unlock();
    }
  }
}

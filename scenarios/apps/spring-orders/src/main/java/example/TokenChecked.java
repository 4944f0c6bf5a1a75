package example;

import org.redisson.api.RFencedLock;
import org.redisson.api.RedissonClient;
import org.springframework.context.annotation.Profile;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** Fix: the UPDATE checks the token and the order's status. */
@Component
@Profile("token-checked")
class TokenChecked {
  private final RFencedLock lock;
  private final Orders orders;

  TokenChecked(RedissonClient redisson, Orders orders) {
    this.lock = redisson.getFencedLock("lock:close-orders");
    this.orders = orders;
  }

  @Scheduled(fixedDelayString = "${orders.close-interval}")
  public void run() {
    Long token = lock.tryLockAndGetToken();
    if (token == null) return;
    try {
      for (long id : orders.claimOverdue(token)) orders.close(id, token);
    } finally {
      lock.unlock();
    }
  }
}

package example;

import java.util.List;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
class Orders {
  private final JdbcTemplate db;

  Orders(JdbcTemplate db) {
    this.db = db;
  }

  /** Correct only while no other instance runs it. Joins the caller's transaction, if there is one. */
  @Transactional
  public void closeUnpaid() {
    var overdue = db.queryForList("SELECT id FROM orders WHERE status = 'unpaid' AND pay_by < now()", Long.class);
    for (long id : overdue) {
      db.update("UPDATE orders SET status = 'closed' WHERE id = ?", id);
      returnStock(id);
    }
  }

  /** Stores the token in the overdue orders, so that an earlier holder can no longer close them. */
  public List<Long> claimOverdue(long token) {
    return db.queryForList(
        "UPDATE orders SET fence = ? WHERE status = 'unpaid' AND pay_by < now() AND fence <= ? RETURNING id",
        Long.class, token, token);
  }

  /** Does nothing if the order was claimed by a later holder, closed or paid since the claim. */
  @Transactional
  public void close(long id, long token) {
    int closed = db.update(
        "UPDATE orders SET status = 'closed' WHERE id = ? AND status = 'unpaid' AND fence = ?", id, token);
    if (closed == 1) returnStock(id);
  }

  private void returnStock(long id) {
    db.update("UPDATE stock SET available = available + o.quantity FROM orders o WHERE o.id = ? AND o.sku = stock.sku", id);
  }
}

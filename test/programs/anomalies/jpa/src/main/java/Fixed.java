import static jakarta.persistence.LockModeType.PESSIMISTIC_WRITE;

import java.util.Map;
import org.hibernate.exception.ConstraintViolationException;
import org.hibernate.exception.ConstraintViolationException.ConstraintKind;

/** The fixed route for each anomaly in docs/reference/fixing-violations.md. */
class Fixed extends Routes {
  Fixed(Map<String, String> query) {
    super(query);
  }

  void restock() {
    db.runInTransaction(em -> em.find(Product.class, id, PESSIMISTIC_WRITE).stock += 5);
  }

  void subscribe() {
    try {
      db.runInTransaction(em -> em.persist(new Subscriber(email)));
    } catch (ConstraintViolationException error) {
      if (error.getKind() != ConstraintKind.UNIQUE) throw error;
    }
  }

  boolean book() {
    return db.callInTransaction(em ->
        em.createQuery("UPDATE Seat s SET s.email = :email WHERE s.id = :id AND s.email IS NULL")
            .setParameter("email", email).setParameter("id", id).executeUpdate() == 1);
  }

  void leave() {
    db.runInTransaction(em -> {
      em.find(Shift.class, shift, PESSIMISTIC_WRITE);
      String count = "SELECT count(d) FROM Doctor d WHERE d.shiftId = :shift AND d.onCall = true";
      long doctors = em.createQuery(count, Long.class).setParameter("shift", shift).getSingleResult();
      if (doctors > 1) em.find(Doctor.class, id).onCall = false;
    });
  }

  long total() {
    String sum = "SELECT sum(a.balance) FROM Account a WHERE a.id IN (1, 2)";
    return db.callInTransaction(em -> em.createQuery(sum, Long.class).getSingleResult());
  }

  void rename() {
    db.runInTransaction(em -> {
      Article article = em.find(Article.class, id, PESSIMISTIC_WRITE);
      article.title = title;
      article.version++;
    });
  }

  String page() {
    Article article = db.callInTransaction(em -> em.find(Article.class, id));
    return cached("page:" + id + ":" + article.version, () -> render(article));
  }

  boolean buy() {
    if (isSoldOut()) return false;
    db.runInTransaction(em -> {
      em.persist(new Purchase(email));
      takeFromStock(em);
    });
    sendReceipt(email);
    return true;
  }

  void transfer() {
    db.runInTransaction(em -> {
      em.find(Account.class, Math.min(source, target), PESSIMISTIC_WRITE);
      em.find(Account.class, Math.max(source, target), PESSIMISTIC_WRITE);
      em.find(Account.class, source).balance -= 10;
      em.find(Account.class, target).balance += 10;
    });
  }

  void review() {
    db.runInTransaction(em -> {
      em.find(Product.class, id, PESSIMISTIC_WRITE).reviews++;
      em.persist(new Review(id));
    });
  }
}

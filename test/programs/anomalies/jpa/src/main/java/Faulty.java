import jakarta.persistence.EntityManager;
import java.util.Map;

/** The faulty route for each anomaly in docs/reference/fixing-violations.md. */
class Faulty extends Routes {
  Faulty(Map<String, String> query) {
    super(query);
  }

  void restock() {
    db.runInTransaction(em -> em.find(Product.class, id).stock += 5);
  }

  void subscribe() {
    db.runInTransaction(em -> {
      var found = em.createQuery("SELECT s FROM Subscriber s WHERE s.email = :email", Subscriber.class)
          .setParameter("email", email).getResultList();
      if (found.isEmpty()) em.persist(new Subscriber(email));
    });
  }

  boolean book() {
    return db.callInTransaction(em -> {
      Seat seat = em.find(Seat.class, id);
      if (seat.email != null) return false;
      seat.email = email;
      return true;
    });
  }

  void leave() {
    db.runInTransaction(em -> {
      long doctors = em.createQuery(
              "SELECT count(d) FROM Doctor d WHERE d.shiftId = :shift AND d.onCall = true", Long.class)
          .setParameter("shift", shift).getSingleResult();
      if (doctors > 1) em.find(Doctor.class, id).onCall = false;
    });
  }

  int total() {
    return db.callInTransaction(
        em -> em.find(Account.class, 1).balance + em.find(Account.class, 2).balance);
  }

  void rename() {
    db.runInTransaction(em -> em.find(Article.class, id).title = title);
    cache.del("page:" + id);
  }

  String page() {
    return cached("page:" + id, () -> render(db.callInTransaction(em -> em.find(Article.class, id))));
  }

  boolean buy() {
    if (isSoldOut()) return false;
    db.runInTransaction(em -> {
      em.persist(new Purchase(email));
      sendReceipt(email);
      takeFromStock(em);
    });
    return true;
  }

  void transfer() {
    db.runInTransaction(em -> {
      add(em, source, -10);
      add(em, target, 10);
    });
  }

  void review() {
    db.runInTransaction(em -> {
      em.persist(new Review(id));
      em.createQuery("UPDATE Product p SET p.reviews = p.reviews + 1 WHERE p.id = :id")
          .setParameter("id", id).executeUpdate();
    });
  }

  private static void add(EntityManager em, int account, int amount) {
    em.createQuery("UPDATE Account a SET a.balance = a.balance + :amount WHERE a.id = :id")
        .setParameter("amount", amount).setParameter("id", account).executeUpdate();
  }
}

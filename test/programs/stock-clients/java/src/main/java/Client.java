import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.security.KeyStore;
import java.sql.DriverManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/** Adds 1 to a balance, or posts a charge, with a stock configuration. The argument names the driver. */
public class Client {
  public static void main(String[] args) throws Exception {
    if (args[0].equals("roots")) {
      var factory = TrustManagerFactory.getInstance("PKIX");
      factory.init((KeyStore) null);
      System.out.println(((X509TrustManager) factory.getTrustManagers()[0]).getAcceptedIssuers().length);
    } else if (args[0].equals("http")) {
      var request = HttpRequest.newBuilder(URI.create("https://api.example.com/charges"));
      HttpClient.newHttpClient()
          .send(request.POST(HttpRequest.BodyPublishers.noBody()).build(), HttpResponse.BodyHandlers.discarding());
    } else {
      try (var db = DriverManager.getConnection("jdbc:" + args[0] + "://db/shop_development", "shop", "whatever")) {
        db.createStatement().execute("UPDATE wallet SET balance = balance + 1");
      }
    }
  }
}

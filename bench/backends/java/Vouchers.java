import com.sun.net.httpserver.HttpServer;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.sql.DriverManager;
import java.util.concurrent.Executors;

/** Two requests can both pay out one voucher. FIXED=yes locks its row. Java's HTTP client ignores HTTPS_PROXY. */
class Vouchers {
  static final HttpClient CLIENT = HttpClient.newHttpClient();
  static final String LOCK = "yes".equals(System.getenv("FIXED")) ? " FOR UPDATE" : "";

  static int redeem() throws Exception {
    try (var database = DriverManager.getConnection("jdbc:postgresql://localhost/vouchers", "shop", "example")) {
      database.setAutoCommit(false);
      var voucher = database.prepareStatement("SELECT cents FROM vouchers WHERE id = 1 AND NOT redeemed" + LOCK).executeQuery();
      if (!voucher.next()) return 410;
      var body = HttpRequest.BodyPublishers.ofString("{\"cents\":" + voucher.getInt(1) + "}");
      CLIENT.send(HttpRequest.newBuilder(URI.create("https://bank.example/payouts")).POST(body).build(), HttpResponse.BodyHandlers.discarding());
      database.prepareStatement("UPDATE vouchers SET redeemed = true WHERE id = 1").execute();
      database.commit();
      return 204;
    }
  }

  public static void main(String[] arguments) throws Exception {
    var server = HttpServer.create(new InetSocketAddress(8080), 0);
    server.setExecutor(Executors.newCachedThreadPool());
    server.createContext("/redeem", exchange -> {
      try {
        exchange.sendResponseHeaders(redeem(), -1);
      } catch (Exception error) {
        error.printStackTrace();
        exchange.sendResponseHeaders(500, -1);
      }
      exchange.close();
    });
    server.start();
  }
}

// See shop.mjs.
import com.sun.net.httpserver.HttpServer;
import java.io.*;
import java.net.*;
import java.util.UUID;
import java.util.concurrent.*;

public class Shop {
  static final boolean FIXED = System.getenv("FIXED").equals("1");
  static final long DAY_MS = 86_400_000;
  static final ScheduledExecutorService TIMERS = Executors.newScheduledThreadPool(2);

  static String redis(String command) {
    URI url = URI.create(System.getenv("REDIS_URL"));
    String[] words = command.split(" ");
    StringBuilder request = new StringBuilder("*" + words.length + "\r\n");
    for (String word : words) request.append("$").append(word.length()).append("\r\n").append(word).append("\r\n");
    try (Socket socket = new Socket(url.getHost(), url.getPort())) {
      socket.getOutputStream().write(request.toString().getBytes());
      return new BufferedReader(new InputStreamReader(socket.getInputStream())).readLine();
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }

  /** Returns false after a timeout. */
  static boolean bank(String path, String key, int timeoutMs) {
    try {
      HttpURLConnection call = (HttpURLConnection) URI.create("http://bank.example/" + path).toURL().openConnection();
      call.setReadTimeout(timeoutMs);
      call.setDoOutput(true);
      if (key != null) call.setRequestProperty("Idempotency-Key", key);
      call.getOutputStream().write("{}".getBytes());
      call.getInputStream().readAllBytes();
      return true;
    } catch (IOException error) {
      return false;
    }
  }

  static int payOut() {
    if (!redis("SET lock taken NX PX 30000").equals("+OK")) return 409;
    Future<?> renewal = FIXED ? TIMERS.scheduleWithFixedDelay(() -> redis("PEXPIRE lock 30000"), 10, 10, TimeUnit.SECONDS) : null;
    boolean isDue = redis("EXISTS paid").equals(":0");
    if (isDue && bank("payouts", null, 0)) redis("SET paid yes");
    if (renewal != null) renewal.cancel(false);
    redis("DEL lock");
    return isDue ? 200 : 409;
  }

  static int charge() {
    String key = FIXED ? UUID.randomUUID().toString() : null;
    return bank("charges", key, 20_000) || bank("charges", key, 0) ? 200 : 502;
  }

  static void sendStatements() {
    if (FIXED && !redis("SET day:" + System.currentTimeMillis() / DAY_MS + " taken NX").equals("+OK")) return;
    if (redis("EXISTS subscribed").equals(":1")) bank("statements", null, 0);
  }

  public static void main(String[] arguments) throws IOException {
    long untilThreeMs = DAY_MS - (System.currentTimeMillis() - 3 * 3_600_000) % DAY_MS;
    if (System.getenv("BUG").equals("daily")) TIMERS.scheduleAtFixedRate(Shop::sendStatements, untilThreeMs, DAY_MS, TimeUnit.MILLISECONDS);
    HttpServer server = HttpServer.create(new InetSocketAddress(Integer.parseInt(System.getenv("PORT"))), 0);
    server.setExecutor(Executors.newCachedThreadPool());
    server.createContext("/", exchange -> {
      int status = switch (exchange.getRequestURI().getPath()) {
        case "/payOut" -> payOut();
        case "/charge" -> charge();
        case "/subscribe" -> redis("SET subscribed yes").equals("+OK") ? 200 : 500;
        default -> 404;
      };
      exchange.sendResponseHeaders(status, -1);
      exchange.close();
    });
    server.start();
  }
}

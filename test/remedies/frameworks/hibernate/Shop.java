import com.sun.net.httpserver.HttpServer;
import jakarta.persistence.*;
import java.net.InetSocketAddress;
import java.sql.SQLException;
import java.util.concurrent.Executors;
import org.hibernate.Session;
import org.hibernate.SessionFactory;
import org.hibernate.cfg.Configuration;
import org.hibernate.exception.ConstraintViolationException;

/** Serves POST /NAME with the case of that name. A case returns false to refuse. */
public class Shop {
  @Entity(name = "Item") @Table(name = "items")
  public static class Item { @Id int id; int stock; }

  @Entity(name = "Booking") @Table(name = "bookings")
  public static class Booking { @Id @GeneratedValue(strategy = GenerationType.IDENTITY) Integer id; int room_id = 1; }

  @Entity(name = "Member") @Table(name = "members")
  public static class Member { @Id @GeneratedValue(strategy = GenerationType.IDENTITY) Integer id; String name = "ann"; }

  @Entity(name = "UniqueMember") @Table(name = "members", uniqueConstraints = @UniqueConstraint(columnNames = "name"))
  static class UniqueMember { @Id Integer id; String name; }

  @Entity(name = "Tag") @Table(name = "tags")
  public static class Tag { @Id String name = "new"; }

  static boolean handle(String name, Session session) {
    switch (name) {
      case "buy" -> session.find(Item.class, 1).stock--;
      case "buy_lock" -> session.find(Item.class, 1, LockModeType.PESSIMISTIC_WRITE).stock--;
      case "buy_compute" -> session.createMutationQuery("update Item set stock = stock - 1 where id = 1").executeUpdate();
      case "book", "book_isolation" -> {
        if (session.createQuery("select count(*) from Booking where room_id = 1", Long.class).getSingleResult() >= 1) return false;
        session.persist(new Booking());
      }
      case "join", "join_index" -> {
        if (!session.createQuery("from Member where name = 'ann'", Member.class).list().isEmpty()) return false;
        session.persist(new Member());
      }
      case "tag" -> {
        if (session.find(Tag.class, "new") == null) session.persist(new Tag());
      }
      case "tag_upsert" -> {
        if (session.find(Tag.class, "new") == null)
          session.createMutationQuery("insert into Tag (name) values ('new') on conflict do nothing").executeUpdate();
      }
      default -> throw new IllegalArgumentException(name);
    }
    return true;
  }

  static int statusOf(String name, SessionFactory factory) {
    try {
      return factory.fromTransaction(session -> handle(name, session)) ? 200 : 409;
    } catch (RuntimeException error) {
      if (name.equals("join_index") && error instanceof ConstraintViolationException) return 409;
      for (Throwable cause = error; cause != null && name.equals("book_isolation"); cause = cause.getCause())
        if (cause instanceof SQLException sql && "40001".equals(sql.getSQLState())) return statusOf(name, factory);
      return 500;
    }
  }

  public static void main(String[] args) throws Exception {
    var env = System.getenv();
    var url = "jdbc:postgresql://%s:%s/%s".formatted(env.get("PGHOST"), env.get("PGPORT"), env.get("PGDATABASE"));
    var configuration = new Configuration()
        .setProperty("hibernate.connection.url", url)
        .setProperty("hibernate.connection.username", env.get("PGUSER"))
        .setProperty("hibernate.connection.password", env.getOrDefault("PGPASSWORD", ""));
    if ("isolation".equals(env.get("FIX"))) configuration.setProperty("hibernate.connection.isolation", "SERIALIZABLE");
    if ("index".equals(env.get("FIX")))
      new Configuration().addProperties(configuration.getProperties()).setProperty("hibernate.hbm2ddl.auto", "update")
          .addAnnotatedClass(UniqueMember.class).buildSessionFactory().close();
    for (var entity : Shop.class.getClasses()) configuration.addAnnotatedClass(entity);
    var factory = configuration.buildSessionFactory();
    var server = HttpServer.create(new InetSocketAddress("127.0.0.1", Integer.parseInt(env.get("PORT"))), 0);
    server.setExecutor(Executors.newCachedThreadPool());
    server.createContext("/", exchange -> {
      var isPost = exchange.getRequestMethod().equals("POST");
      exchange.sendResponseHeaders(isPost ? statusOf(exchange.getRequestURI().getPath().substring(1), factory) : 200, -1);
      exchange.close();
    });
    server.start();
  }
}

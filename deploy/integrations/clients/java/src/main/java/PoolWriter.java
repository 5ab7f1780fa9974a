import com.mchange.v2.c3p0.ComboPooledDataSource;
import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.SQLExceptionOverride;
import io.r2dbc.pool.ConnectionPool;
import io.r2dbc.pool.ConnectionPoolConfiguration;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactoryOptions;
import io.r2dbc.spi.R2dbcException;
import java.security.Security;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.UUID;
import javax.sql.DataSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Writes through a connection pool as an application would, and prints one line per attempt.
 *
 * <pre>
 * mvn package
 * MYSQL_PWD=… java -cp 'target/classes:target/lib/*' PoolWriter hikari|tomcat|c3p0 jdbc:mysql://HOST:PORT/demo
 * MYSQL_PWD=… java -cp 'target/classes:target/lib/*' PoolWriter r2dbc r2dbc:mariadb://HOST:PORT/demo
 * </pre>
 *
 * <p>Use jdbc:mariadb:// or r2dbc:mysql:// to select the other drivers. SETTINGS=1 enables the
 * settings that make the pool follow a failover promptly; copy those into your application.
 */
public final class PoolWriter {
  private static final String USER = System.getenv().getOrDefault("MYSQL_USER", "app");
  private static final String PASSWORD = System.getenv().getOrDefault("MYSQL_PWD", "");
  private static final boolean SETTINGS = System.getenv("SETTINGS") != null;

  /** Performs one write and returns the ID of the server that executed it. */
  private interface Write {
    String once(String note) throws Exception;
  }

  /** A failed write and the server on which it failed. */
  private static final class Failed extends Exception {
    private final String server;

    Failed(String server, Exception cause) {
      super(cause);
      this.server = server;
    }
  }

  /**
   * Starts two threads that write continuously through a connection pool.
   *
   * @param args the pool type ({@code hikari}, {@code tomcat}, {@code c3p0} or {@code r2dbc}) and
   *     the database URL
   */
  public static void main(String[] args) throws Exception {
    String url = args[1];
    if (SETTINGS) {
      // Java caches addresses for 30 s and failed lookups for 10 s. Change this before the first
      // connection, or pass -Dsun.net.inetaddr.ttl=1 -Dsun.net.inetaddr.negative.ttl=0
      // (-Dnetworkaddress.cache.ttl has no effect).
      Security.setProperty("networkaddress.cache.ttl", "1");
      Security.setProperty("networkaddress.cache.negative.ttl", "0");
      // A hung server never closes a connection. The JDBC timeouts are in milliseconds;
      // socketTimeout must exceed your longest statement.
      url += url.contains("?") ? "&" : "?";
      url +=
          args[0].equals("r2dbc")
              ? "connectTimeout=PT2S"
              : "connectTimeout=2000&socketTimeout=10000";
    }
    Write write =
        switch (args[0]) {
          case "hikari" -> jdbc(hikari(url));
          case "tomcat" -> jdbc(tomcat(url));
          case "c3p0" -> jdbc(c3p0(url));
          case "r2dbc" -> r2dbc(url);
          default ->
              throw new IllegalArgumentException("hikari, tomcat, c3p0 or r2dbc, not " + args[0]);
        };
    for (int i = 1; i <= 2; i++) {
      int worker = i;
      new Thread(() -> work(worker, write)).start();
    }
  }

  /** Creates a HikariCP pool, with the recommended failover settings if they are enabled. */
  private static DataSource hikari(String url) {
    HikariConfig config = new HikariConfig();
    config.setJdbcUrl(url);
    config.setUsername(USER);
    config.setPassword(PASSWORD);
    config.setInitializationFailTimeout(-1);
    if (SETTINGS) {
      config.setConnectionTimeout(1_000); // Maximum wait for a connection (default: 30 s).
      // Spent on each idle connection to a lost site (default: 5 s).
      config.setValidationTimeout(500);
      config.setExceptionOverrideClassName(ReadOnly.class.getName());
    }
    return new HikariDataSource(config);
  }

  /** Evicts a connection whose server has become read-only (HikariCP 5.1 and newer). */
  public static final class ReadOnly implements SQLExceptionOverride {
    @java.lang.Override
    /**
     * Evicts a connection after a read-only error, and leaves other errors to HikariCP's default
     * handling.
     */
    public Override adjudicate(SQLException e) {
      return e.getErrorCode() == 1290 || e.getErrorCode() == 1836
          ? Override.MUST_EVICT
          : Override.CONTINUE_EVICT;
    }
  }

  /** Creates a Tomcat JDBC pool, with the recommended failover settings if they are enabled. */
  private static DataSource tomcat(String url) {
    var pool = new org.apache.tomcat.jdbc.pool.DataSource();
    pool.setUrl(url);
    pool.setDriverClassName(
        url.startsWith("jdbc:mariadb:") ? "org.mariadb.jdbc.Driver" : "com.mysql.cj.jdbc.Driver");
    pool.setUsername(USER);
    pool.setPassword(PASSWORD);
    if (SETTINGS) {
      // Detects closed connections before the application gets them.
      pool.setTestOnBorrow(true);
      pool.setValidationQueryTimeout(
          1); // without a validation query, this limits the driver's ping
      pool.setMaxWait(2_000);
    }
    return pool;
  }

  /** Creates a c3p0 pool, with the recommended failover settings if they are enabled. */
  private static DataSource c3p0(String url) {
    var pool = new ComboPooledDataSource();
    pool.setJdbcUrl(url);
    pool.setUser(USER);
    pool.setPassword(PASSWORD);
    if (SETTINGS) {
      pool.setTestConnectionOnCheckout(true);
      pool.setConnectionIsValidTimeout(1);
      pool.setCheckoutTimeout(2_000); // The default is to wait forever.
    }
    return pool;
  }

  /** Returns an operation that inserts one row through the pool and returns the server's ID. */
  private static Write jdbc(DataSource pool) {
    return note -> {
      String server = "-";
      try (java.sql.Connection c = pool.getConnection();
          Statement s = c.createStatement()) {
        try (ResultSet r = s.executeQuery("SELECT @@server_id")) {
          r.next();
          server = r.getString(1);
        }
        try (PreparedStatement insert = c.prepareStatement("INSERT INTO notes (note) VALUES (?)")) {
          insert.setString(1, note);
          insert.executeUpdate();
        }
        return server;
      } catch (SQLException e) {
        throw new Failed(server, e);
      }
    };
  }

  /**
   * Creates an R2DBC pool and returns an operation that inserts one row and returns the server's
   * ID.
   */
  private static Write r2dbc(String url) {
    ConnectionFactoryOptions options =
        ConnectionFactoryOptions.parse(url)
            .mutate()
            .option(ConnectionFactoryOptions.USER, USER)
            .option(ConnectionFactoryOptions.PASSWORD, PASSWORD)
            .build();
    var config = ConnectionPoolConfiguration.builder(ConnectionFactories.get(options));
    if (SETTINGS) {
      config
          .validationQuery("SELECT 1")
          .maxValidationTime(Duration.ofMillis(500))
          .maxAcquireTime(Duration.ofSeconds(2));
    }
    ConnectionPool pool = new ConnectionPool(config.build());
    return note -> {
      String[] server = {"-"};
      try {
        Mono<String> write =
            Mono.usingWhen(
                pool.create(),
                c ->
                    Flux.from(c.createStatement("SELECT @@server_id").execute())
                        .flatMap(result -> result.map((row, meta) -> String.valueOf(row.get(0))))
                        .single()
                        .doOnNext(id -> server[0] = id)
                        .flatMap(id -> insert(c, note).thenReturn(id)),
                Connection::close);
        return (SETTINGS ? write.timeout(Duration.ofSeconds(10)) : write).block();
      } catch (RuntimeException e) {
        throw new Failed(server[0], e);
      }
    };
  }

  /** Inserts one test row and emits the number of affected rows. */
  private static Mono<Long> insert(Connection c, String note) {
    return Flux.from(
            c.createStatement("INSERT INTO notes (note) VALUES (?)").bind(0, note).execute())
        .flatMap(result -> result.getRowsUpdated())
        .single();
  }

  /** Writes repeatedly, 100 ms apart, and prints each outcome until interrupted. */
  private static void work(int worker, Write write) {
    while (true) {
      String note = UUID.randomUUID().toString();
      try {
        say(worker, "ok", write.once(note), note, "");
      } catch (Failed e) {
        say(worker, "failed", e.server, note, text(e.getCause()));
      } catch (Exception e) {
        say(worker, "failed", "-", note, text(e));
      }
      try {
        Thread.sleep(100);
      } catch (InterruptedException e) {
        return;
      }
    }
  }

  /** Formats the SQL error code (0 if there is none), exception class and message on one line. */
  private static String text(Throwable e) {
    int code =
        e instanceof SQLException s
            ? s.getErrorCode()
            : e instanceof R2dbcException r ? r.getErrorCode() : 0;
    return (code + " " + e.getClass().getSimpleName() + ": " + e.getMessage())
        .replaceAll("\\s+", " ");
  }

  /**
   * Prints a write attempt as a tab-separated line that starts with the Unix time in milliseconds.
   *
   * @param what the outcome of the attempt
   */
  private static synchronized void say(
      int worker, String what, String server, String note, String error) {
    System.out.println(
        String.join("\t", "" + System.currentTimeMillis(), "" + worker, what, server, note, error));
  }
}

package dev.mpp.client;

import com.zaxxer.hikari.HikariConfig;
import dev.mpp.client.routing.RoutingState;
import dev.mpp.client.routing.RoutingState.Route;
import java.io.PrintWriter;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.UnaryOperator;
import java.util.logging.Logger;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Opens HikariCP's physical connections, and returns only those to a writable server. Thread-safe.
 *
 * <p>Failed attempts are retried here, because HikariCP's own back-off would delay the recovery
 * from a failover by up to five seconds.
 */
final class ServerConnector implements DataSource {
  private static final System.Logger LOG = System.getLogger(ServerConnector.class.getName());
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(250);
  private static final long ROUTE_POLL_MILLIS = 50;
  private static final String CONNECT_TIMEOUT = "connectTimeout";
  private static final String DEFAULT_CONNECT_TIMEOUT_MILLIS = "2000";

  private final JdbcUrl url;
  private final Driver driver;
  private final Properties properties = new Properties();
  private final long validationTimeoutMillis;
  private final long startupTimeoutNanos;
  private final UnaryOperator<String> addressMapper;
  private final RoutingState routing;
  private final ConnectionTracker connections;
  private final FormerServerCloser closer;
  private final ExecutorService executor;
  private volatile boolean poolStarted;
  private volatile int loginTimeoutSeconds;
  private volatile @Nullable SQLException lastFailure;

  ServerConnector(
      HikariConfig config,
      UnaryOperator<String> addressMapper,
      RoutingState routing,
      ConnectionTracker connections,
      FormerServerCloser closer,
      ExecutorService executor) {
    this.url = new JdbcUrl(config.getJdbcUrl());
    this.validationTimeoutMillis = config.getValidationTimeout();
    this.startupTimeoutNanos = TimeUnit.MILLISECONDS.toNanos(config.getConnectionTimeout());
    this.addressMapper = addressMapper;
    this.routing = routing;
    this.connections = connections;
    this.closer = closer;
    this.executor = executor;
    try {
      driver = DriverManager.getDriver(url.withAddress(url.address()));
    } catch (SQLException e) {
      throw new IllegalArgumentException(
          "no JDBC driver accepts jdbcUrl; add the driver to the class path or set driverClassName",
          e);
    }
    if (url.findOption(CONNECT_TIMEOUT, properties).isEmpty()) {
      properties.setProperty(CONNECT_TIMEOUT, DEFAULT_CONNECT_TIMEOUT_MILLIS);
    }
    config
        .getDataSourceProperties()
        .forEach((key, value) -> properties.setProperty(key.toString(), value.toString()));
    installSocketFactory();
  }

  private void installSocketFactory() {
    boolean customSockets =
        Stream.of("socketFactory", "socksProxyHost")
            .anyMatch(option -> !url.findOption(option, properties).isEmpty());
    Optional<String> factory =
        customSockets ? Optional.empty() : DriverSockets.findFactory(driver, url);
    if (factory.isPresent()) {
      properties.setProperty("socketFactory", factory.get());
    } else {
      LOG.log(
          Level.WARNING,
          "a statement that waits for a lost server will end only after socketTimeout, because {0}",
          customSockets
              ? "socketFactory or socksProxyHost is set"
              : "the JDBC driver's class loader cannot load mpp-client");
    }
  }

  /**
   * Lifts the time limit on retries, since only HikariCP's background thread connects from now on.
   */
  void markPoolStarted() {
    poolStarted = true;
  }

  /** Returns why the latest attempt failed, or empty if it succeeded. */
  Optional<SQLException> lastFailure() {
    return Optional.ofNullable(lastFailure);
  }

  @Override
  public Connection getConnection() throws SQLException {
    return getConnection(null, null);
  }

  @Override
  public Connection getConnection(@Nullable String user, @Nullable String password)
      throws SQLException {
    Properties login = (Properties) properties.clone();
    if (user != null) {
      login.setProperty("user", user);
    }
    if (password != null) {
      login.setProperty("password", password);
    }
    try {
      return connectWithRetries(login);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new SQLException("interrupted while connecting", e);
    } catch (RejectedExecutionException e) {
      throw new SQLNonTransientConnectionException("the data source is closed", "08003", e);
    }
  }

  private Connection connectWithRetries(Properties login)
      throws SQLException, InterruptedException {
    long startNanos = System.nanoTime();
    while (true) {
      Route route = routing.route();
      try {
        Connection connection = connectUnlessRerouted(route, login);
        connections.add(connection, route.generation());
        lastFailure = null;
        return connection;
      } catch (SQLException e) {
        lastFailure = e;
        if (isLoginError(e)
            || (!poolStarted && System.nanoTime() - startNanos > startupTimeoutNanos)) {
          throw e;
        }
        routing.awaitChange(route, RETRY_INTERVAL);
      }
    }
  }

  /** SQLSTATE classes 28 and 42 report wrong credentials and an unknown or forbidden database. */
  private static boolean isLoginError(SQLException e) {
    String state = String.valueOf(e.getSQLState());
    return state.startsWith("28") || state.startsWith("42");
  }

  /** Connects on another thread, so that a hung former ACTIVE server cannot block the pool. */
  private Connection connectUnlessRerouted(Route route, Properties login)
      throws SQLException, InterruptedException {
    CompletableFuture<Connection> attempt = new CompletableFuture<>();
    executor.execute(
        () -> {
          try {
            Connection connection = connect(route, login);
            if (!attempt.complete(connection)) {
              closeQuietly(connection);
            }
          } catch (SQLException | RuntimeException | Error e) {
            attempt.completeExceptionally(e);
          }
        });
    while (true) {
      try {
        return attempt.get(ROUTE_POLL_MILLIS, TimeUnit.MILLISECONDS);
      } catch (TimeoutException stillConnecting) {
        if (routing.route().generation() != route.generation() || executor.isShutdown()) {
          attempt.completeExceptionally(
              new SQLTransientConnectionException("the route changed while connecting", "08001"));
        }
      } catch (ExecutionException e) {
        throw e.getCause() instanceof SQLException cause ? cause : new SQLException(e.getCause());
      } catch (InterruptedException e) {
        if (!attempt.cancel(false) && !attempt.isCompletedExceptionally()) {
          closeQuietly(attempt.join());
        }
        throw e;
      }
    }
  }

  /**
   * Tries the route's endpoints in order. If all fail and no reachable node reports them as
   * writable, tries the host in the JDBC URL.
   */
  private Connection connect(Route route, Properties login) throws SQLException {
    SQLException failure = null;
    for (String endpoint : route.endpoints()) {
      try {
        List<String> servers = route.destination().servers();
        Connection connection =
            openWritable(
                addressMapper.apply(endpoint),
                servers.contains(endpoint) ? List.of(endpoint) : servers,
                login);
        routing.onConnectResult(route.destination(), true);
        return connection;
      } catch (SQLException e) {
        failure = chain(failure, e);
      }
    }
    routing.onConnectResult(route.destination(), false);
    if (failure != null && route.confirmed()) {
      throw failure;
    }
    try {
      return openWritable(url.address(), List.of(), login);
    } catch (SQLException e) {
      throw chain(failure, e);
    }
  }

  private static SQLException chain(@Nullable SQLException first, SQLException next) {
    if (first == null) {
      return next;
    }
    first.addSuppressed(next);
    return first;
  }

  private Connection openWritable(String address, List<String> servers, Properties login)
      throws SQLException {
    DriverSockets.startListening(socket -> closer.track(socket, servers));
    Connection connection = null;
    try {
      // Drivers may add the URL's options to the properties.
      connection = driver.connect(url.withAddress(address), (Properties) login.clone());
      ReadOnlyCheck.requireWritable(connection, validationTimeoutMillis);
      return connection;
    } catch (SQLException e) {
      if (connection != null) {
        closeQuietly(connection);
      }
      throw new SQLException(
          "cannot use " + address + ": " + e.getMessage(), e.getSQLState(), e.getErrorCode(), e);
    } finally {
      DriverSockets.stopListening();
    }
  }

  private static void closeQuietly(Connection connection) {
    try {
      connection.close();
    } catch (SQLException e) {
      LOG.log(Level.DEBUG, "cannot close an unused connection", e);
    }
  }

  @Override
  public int getLoginTimeout() {
    return loginTimeoutSeconds;
  }

  /** Stores the value, which HikariCP reads back as its shutdown timeout. */
  @Override
  public void setLoginTimeout(int seconds) {
    loginTimeoutSeconds = seconds;
  }

  @Override
  public @Nullable PrintWriter getLogWriter() {
    return null;
  }

  @Override
  public void setLogWriter(PrintWriter writer) throws SQLException {
    throw new SQLFeatureNotSupportedException("configure the logger dev.mpp.client instead");
  }

  @Override
  public Logger getParentLogger() throws SQLFeatureNotSupportedException {
    return driver.getParentLogger();
  }

  @Override
  public <T> T unwrap(Class<T> type) throws SQLException {
    if (!isWrapperFor(type)) {
      throw new SQLException("the data source does not wrap a " + type.getName());
    }
    return type.cast(this);
  }

  @Override
  public boolean isWrapperFor(Class<?> type) {
    return type.isInstance(this);
  }
}

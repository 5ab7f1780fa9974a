package dev.mpp.client;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.pool.HikariPool;
import dev.mpp.client.routing.AllowedServers;
import dev.mpp.client.routing.RoutingState;
import dev.mpp.client.routing.RoutingState.Route;
import dev.mpp.client.routing.ServiceNodes;
import java.io.Closeable;
import java.io.PrintWriter;
import java.net.URI;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.logging.Logger;
import javax.net.ssl.SSLContext;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * A HikariCP connection pool that connects to the ACTIVE server (the writable primary) of an MPP
 * service, as reported by the MPP processes (nodes). Thread-safe.
 *
 * <pre>{@code
 * HikariConfig pool = new HikariConfig();
 * pool.setJdbcUrl("jdbc:mysql://db.example.com/shop?socketTimeout=10000");
 * pool.setUsername("app");
 * pool.setPassword(password);
 * MppDataSource dataSource =
 *     MppDataSource.builder("db.example.com")
 *         .nodes("http://10.1.0.10:7480", "http://10.2.0.10:7480", "http://10.3.0.10:7480")
 *         .allowedServers("10.1.0.1", "10.2.0.1")
 *         .build(pool);
 * }</pre>
 *
 * <p>The pool connects to the address that the nodes report, so the JVM's DNS cache has no effect.
 * During a planned switchover, {@link #getConnection()} waits while borrowed connections finish
 * their work. It also waits while the nodes warn of a fence. After a fence or a change of the
 * ACTIVE server, all connections are replaced, and those still in use at the former server are
 * closed. Statements are never retried.
 *
 * <p>If no node is reachable, the pool uses the last reported address, and then the host in the
 * JDBC URL. A new connection is used only if its server has {@code read_only} turned off.
 */
public final class MppDataSource implements DataSource, Closeable {
  private static final Duration FIRST_ROUTE_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration UNCONFIRMED_CHECK_INTERVAL = Duration.ofMillis(500);
  private static final long CLOSE_TIMEOUT_SECONDS = 2;

  private final ConnectionTracker connections = new ConnectionTracker();
  private final RoutingState routing;
  private final Duration maxHold;
  private final ExecutorService executor;
  private final ServerConnector connector;
  private final HikariDataSource pool;
  private final ReentrantLock evictionLock = new ReentrantLock();

  /** The route generation at the last eviction. */
  private volatile long poolGeneration;

  private MppDataSource(Builder builder, ServiceNodes nodes, HikariConfig template) {
    String threadName = "mpp-client-" + builder.service;
    executor =
        Executors.newCachedThreadPool(
            task -> {
              Thread thread = new Thread(task, threadName);
              thread.setDaemon(true);
              return thread;
            });
    routing =
        new RoutingState(
            builder.service, builder.nodes.size(), builder.maxHold, System::nanoTime, () -> {});
    maxHold = builder.maxHold;
    FormerServerCloser closer = new FormerServerCloser(routing);
    connector =
        new ServerConnector(
            template, builder.addressMapper, routing, connections, closer, executor);
    HikariConfig config = new HikariConfig();
    template.copyStateTo(config);
    config.setDataSource(connector);
    try {
      startWatchers(nodes, builder.allowedServers);
      executor.execute(closer);
      poolGeneration = routing.route().generation();
      pool = new HikariDataSource(config);
    } catch (RuntimeException e) {
      executor.shutdownNow();
      throw e;
    }
    connector.markPoolStarted();
    executor.execute(this::evictAfterRouteChanges);
  }

  /**
   * Starts the configuration of a data source.
   *
   * @param service the service's name in {@code mpp.yml}, such as {@code db.example.com}
   * @return a builder that needs at least {@link Builder#nodes}
   * @throws IllegalArgumentException if the name is not a DNS name
   */
  public static Builder builder(String service) {
    return new Builder(service);
  }

  private void startWatchers(ServiceNodes nodes, AllowedServers allowedServers) {
    nodes.watch(
        routing, allowedServers::restrict, holdId -> !connections.isAnyBorrowed(), executor);
    try {
      routing.awaitFirstRoute(FIRST_ROUTE_TIMEOUT);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Evicts all connections once per generation, so that no borrower spends time validating a dead
   * connection. {@link #tryBorrow} rejects outdated connections that were still being opened.
   */
  private void evictOutdatedConnections() {
    long generation = routing.route().generation();
    if (generation > poolGeneration) {
      evictionLock.lock();
      try {
        if (generation > poolGeneration) {
          pool.getHikariPoolMXBean().softEvictConnections();
          poolGeneration = generation;
        }
      } finally {
        evictionLock.unlock();
      }
    }
  }

  /** Replaces the connections even while the application is idle. */
  private void evictAfterRouteChanges() {
    try {
      while (!executor.isShutdown()) {
        Route known = routing.route();
        evictOutdatedConnections();
        routing.awaitChange(known, Duration.ofMinutes(1));
      }
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Borrows a connection to the ACTIVE server. Close it promptly: a switchover waits for all
   * borrowed connections, but only until the service's {@code switchover-drain} has passed.
   *
   * <p>During a switchover this method waits for up to {@link Builder#maxHold}, in addition to
   * HikariCP's {@code connectionTimeout}. Both limits apply to the whole call. A thread that
   * already has a connection from this data source does not wait, so nested transactions can
   * finish.
   *
   * @throws SQLTransientConnectionException if no connection becomes available in time
   * @throws SQLException if the data source is closed or the thread is interrupted
   */
  @Override
  public Connection getConnection() throws SQLException {
    try {
      return borrowBeforeDeadline();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new SQLException("interrupted while waiting for a role change to finish", e);
    } catch (SQLTransientConnectionException timeout) {
      SQLException cause = connector.lastFailure().orElseThrow(() -> timeout);
      throw new SQLTransientConnectionException(
          timeout.getMessage() + "; " + cause.getMessage(),
          cause.getSQLState(),
          cause.getErrorCode(),
          cause);
    }
  }

  /**
   * Not supported, because all connections of a pool use the same account.
   *
   * @throws SQLFeatureNotSupportedException always
   */
  @Override
  public Connection getConnection(String user, String password) throws SQLException {
    throw new SQLFeatureNotSupportedException("set the user name and password in HikariConfig");
  }

  private Connection borrowBeforeDeadline() throws SQLException, InterruptedException {
    long startNanos = System.nanoTime();
    long heldNanos = 0;
    while (true) {
      if (routing.route().isPaused() && connections.countBorrowedByCurrentThread() == 0) {
        long holdStartNanos = System.nanoTime();
        routing.awaitRelease(maxHold.toNanos() - heldNanos);
        heldNanos += System.nanoTime() - holdStartNanos;
      }
      if (executor.isShutdown() || pool.isClosed()) {
        throw new SQLNonTransientConnectionException("the data source is closed", "08003");
      }
      long elapsedNanos = System.nanoTime() - startNanos - heldNanos;
      long remainingNanos =
          TimeUnit.MILLISECONDS.toNanos(pool.getConnectionTimeout()) - elapsedNanos;
      if (remainingNanos <= 0) {
        throw new SQLTransientConnectionException(
            pool.getPoolName() + " - no connection to the ACTIVE server within connectionTimeout",
            "08001");
      }
      Optional<Connection> connection = tryBorrow(remainingNanos, heldNanos < maxHold.toNanos());
      if (connection.isPresent()) {
        return connection.get();
      }
    }
  }

  /** Returns empty if the pool's next connection is outdated, or if a hold began meanwhile. */
  private Optional<Connection> tryBorrow(long timeoutNanos, boolean obeyHold) throws SQLException {
    evictOutdatedConnections();
    Connection handle =
        ((HikariPool) pool.getHikariPoolMXBean())
            .getConnection(TimeUnit.NANOSECONDS.toMillis(timeoutNanos));
    Connection physical = handle.unwrap(Connection.class);
    // Record the borrow before reading the route: either a drain sees the borrow, or this thread
    // sees the hold.
    long generation = connections.markBorrowed(physical, handle);
    Route route = routing.route();
    if (obeyHold && route.isPaused() && connections.countBorrowedByCurrentThread() <= 1) {
      handle.close();
      return Optional.empty();
    }
    if (generation != route.generation() || (!route.confirmed() && !recheckWritable(physical))) {
      connections.remove(physical);
      pool.evictConnection(handle);
      return Optional.empty();
    }
    return Optional.of(handle);
  }

  /**
   * Checks {@code read_only} if a check is due, to detect a role change while no node can report
   * it. Returns false if the server is read-only or does not answer.
   */
  private boolean recheckWritable(Connection physical) {
    try {
      if (connections.claimCheck(physical, UNCONFIRMED_CHECK_INTERVAL)) {
        ReadOnlyCheck.requireWritable(physical, pool.getValidationTimeout());
      }
      return true;
    } catch (SQLException e) {
      return false;
    }
  }

  /** Closes all connections and unregisters from the nodes. Waiting threads get an exception. */
  @Override
  public void close() {

    executor.shutdownNow();
    pool.close();
    try {
      executor.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Gives access to the {@link HikariDataSource} for metrics and management. Do not borrow from
   * that pool directly, because a switchover would not wait for those connections.
   */
  @Override
  public <T> T unwrap(Class<T> type) throws SQLException {
    return type.isInstance(this) ? type.cast(this) : pool.unwrap(type);
  }

  @Override
  public boolean isWrapperFor(Class<?> type) throws SQLException {
    return type.isInstance(this) || pool.isWrapperFor(type);
  }

  @Override
  public int getLoginTimeout() throws SQLException {
    return pool.getLoginTimeout();
  }

  @Override
  public void setLoginTimeout(int seconds) throws SQLException {
    pool.setLoginTimeout(seconds);
  }

  @Override
  public @Nullable PrintWriter getLogWriter() throws SQLException {
    return pool.getLogWriter();
  }

  @Override
  public void setLogWriter(PrintWriter writer) throws SQLException {
    pool.setLogWriter(writer);
  }

  @Override
  public Logger getParentLogger() throws SQLFeatureNotSupportedException {
    return pool.getParentLogger();
  }

  /** Configures an {@link MppDataSource}. Not thread-safe. */
  public static final class Builder {
    private final String service;
    private List<URI> nodes = List.of();
    private AllowedServers allowedServers = new AllowedServers(List.of());
    private Duration maxHold = Duration.ofSeconds(15);
    private UnaryOperator<String> addressMapper = UnaryOperator.identity();
    private @Nullable SSLContext sslContext;
    private @Nullable Supplier<String> token;

    private Builder(String service) {
      this.service = ServiceNodes.parseServiceName(service);
    }

    /**
     * Sets the nodes to watch. All are watched at once, so list a node at every site.
     *
     * @param urls base URLs of the nodes' HTTP or HTTPS ports, such as {@code
     *     http://10.1.0.10:7480}
     * @return this builder
     * @throws IllegalArgumentException if a URL is malformed
     */
    public Builder nodes(String... urls) {
      nodes = ServiceNodes.parseUrls(List.of(urls));
      return this;
    }

    /**
     * Restricts the addresses to which a node can send the pool, and thus its password. By default
     * any address is accepted, as from DNS. The list is required if the driver verifies host names,
     * because the driver compares the certificate with the reported address. The host in the JDBC
     * URL is always allowed.
     *
     * @param addresses the service's addresses at all sites as the nodes report them, before {@link
     *     #addressMapper}. Each is a host or a network with an optional port, such as {@code
     *     10.1.0.1:3306}, {@code 10.2.0.0/28} or {@code [2001:db8::]/64}. Names are not resolved.
     * @return this builder
     * @throws IllegalArgumentException if the list is empty or an address is malformed
     */
    public Builder allowedServers(String... addresses) {
      if (addresses.length == 0) {
        throw new IllegalArgumentException("allowedServers needs at least one address");
      }
      allowedServers = new AllowedServers(List.of(addresses));
      return this;
    }

    /**
     * Limits how long switchovers and warnings of a fence can make one call of {@link
     * MppDataSource#getConnection()} wait, whatever the nodes report. After the limit, waiting
     * threads borrow from the pool as usual.
     *
     * @param limit more than zero and at most 10 minutes; the default is 15 seconds
     * @return this builder
     * @throws IllegalArgumentException if the limit is out of range
     */
    public Builder maxHold(Duration limit) {
      if (limit.isNegative() || limit.isZero() || limit.compareTo(Duration.ofMinutes(10)) > 0) {
        throw new IllegalArgumentException(
            "maxHold must be more than zero and at most 10 minutes, but is " + limit);
      }
      maxHold = limit;
      return this;
    }

    /**
     * Translates reported addresses, for NAT or to match the names in the servers' certificates. By
     * default, the addresses are used unchanged.
     *
     * @param mapper a thread-safe function from {@code host:port} to {@code host:port}, with IPv6
     *     addresses in brackets
     * @return this builder
     */
    public Builder addressMapper(UnaryOperator<String> mapper) {
      addressMapper = Objects.requireNonNull(mapper, "mapper");
      return this;
    }

    /**
     * Sets the TLS context for {@code https} nodes. It does not affect database connections.
     *
     * @param context a context that trusts the nodes' certificates; the default is the JVM's
     * @return this builder
     */
    public Builder sslContext(SSLContext context) {
      sslContext = Objects.requireNonNull(context, "context");
      return this;
    }

    /**
     * Sets the bearer token for {@code https} nodes. The viewer role is sufficient.
     *
     * @param supplier a thread-safe supplier, called for every request so that the token can change
     * @return this builder
     */
    public Builder token(Supplier<String> supplier) {
      token = Objects.requireNonNull(supplier, "supplier");
      return this;
    }

    /**
     * Starts the data source. Waits up to three seconds for the nodes, which need not be reachable.
     * Then tries to reach a writable server until HikariCP's {@code connectionTimeout} has passed.
     * A negative {@code initializationFailTimeout} skips this first connection.
     *
     * @param config the pool's settings, which are copied. The {@code jdbcUrl} must have one host,
     *     normally the service's DNS name.
     * @return the data source, which the caller must close
     * @throws IllegalArgumentException if the settings are incomplete or inconsistent
     * @throws com.zaxxer.hikari.pool.HikariPool.PoolInitializationException if the first connection
     *     fails
     */
    public MppDataSource build(HikariConfig config) {
      if (nodes.isEmpty()) {
        throw new IllegalArgumentException("no MPP node is configured; call nodes(...)");
      }
      String label = Objects.requireNonNullElse(config.getPoolName(), "java");
      var serviceNodes = new ServiceNodes(service, nodes, label, sslContext, token);
      if (config.getDataSource() != null
          || config.getDataSourceClassName() != null
          || config.getDataSourceJNDI() != null) {
        throw new IllegalArgumentException(
            "set jdbcUrl instead of dataSource, dataSourceClassName or dataSourceJNDI");
      }
      if (allowedServers.isUnrestricted()
          && new JdbcUrl(config.getJdbcUrl())
              .isIdentityVerified(config.getDataSourceProperties())) {
        throw new IllegalArgumentException(
            "the driver would verify certificates against whatever address a node reports;"
                + " call allowedServers(...) with the service's addresses at all sites");
      }
      return new MppDataSource(this, serviceNodes, config);
    }
  }
}

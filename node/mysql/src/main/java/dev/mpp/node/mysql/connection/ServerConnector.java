package dev.mpp.node.mysql.connection;

import dev.mpp.core.model.HostName;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.text.PlainText;
import dev.mpp.mysqlguard.GuardedLogin;
import dev.mpp.mysqlguard.ResponseLimits;
import dev.mpp.mysqlguard.ServerVerification;
import dev.mpp.node.mysql.account.ConnectionSecurity;
import dev.mpp.node.mysql.account.LoginPasswordSelector;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.sql.ConnectionControl;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.statements.DetectedFlavor;
import dev.mpp.node.mysql.statements.Dialect;
import java.io.IOException;
import java.net.Socket;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Opens sessions on one server, each with a connect and a read timeout. Thread-safe. */
public final class ServerConnector {
  private static final int ER_PLUGIN_IS_NOT_LOADED = 1524;

  private static final long LOGIN_LOCK_TIMEOUT_MILLIS = 200;

  /** The number of login steps, with a margin. Each step may take the poll timeout. */
  private static final int MAX_LOGIN_STEPS = 10;

  private static final int ER_CON_COUNT_ERROR = 1040;

  /** Just below the smallest {@code connection_control_min_connection_delay}. */
  private static final long LOGIN_DELAY_NANOS = Duration.ofMillis(900).toNanos();

  private static final int MAX_TIMEOUT_DOUBLINGS = 9;

  private static final Duration PACKET_TIMEOUT = Duration.ofMinutes(1);

  /** Longer than any caller waits; callers enforce their own deadlines. */
  private static final Duration RESPONSE_TIMEOUT = Duration.ofMinutes(15);

  /**
   * Limits a response so that seven concurrent sessions of one server leave more than half of the
   * heap free.
   */
  private static final int DEFAULT_HEAP_DIVISOR = 16;

  /** Limited because the version is printed and sent to every site. */
  private static final int MAX_VERSION_LENGTH = 200;

  final ServerOptions options;
  private final DetectedFlavor flavor;
  private final boolean hostIsIpLiteral;
  private final int heapDivisor;
  private final LoginPasswordSelector passwords;
  private final ReentrantLock loginLock = new ReentrantLock();
  private volatile @Nullable ServerCallException lastRejection;

  /** The consecutive logins that timed out after the greeting. */
  private final AtomicInteger unansweredLogins = new AtomicInteger();

  private volatile BooleanSupplier freeConnectionSlot = () -> false;

  /**
   * Creates a connector with the response size limit for the daemon, which has several sessions on
   * many servers.
   */
  public ServerConnector(ServerOptions options, DetectedFlavor flavor) {
    this(options, flavor, DEFAULT_HEAP_DIVISOR);
  }

  /**
   * @param heapDivisor one response may use at most the heap size divided by this number
   */
  public ServerConnector(ServerOptions options, DetectedFlavor flavor, int heapDivisor) {
    this.heapDivisor = heapDivisor;
    this.passwords = new LoginPasswordSelector(options.credentials().password(), options.clock());
    this.options = options;
    this.flavor = flavor;
    this.hostIsIpLiteral = HostName.isLiteral(options.address().host());
  }

  /**
   * Opens a session. Blocks for a small multiple of the poll timeout, which limits each step.
   *
   * @param setup additional SET SESSION assignments, empty or starting with a comma
   */
  public JdbcSession connect(int readTimeoutMillis, Function<Dialect, String> setup)
      throws ServerCallException {
    return connect(new Attempt(readTimeoutMillis, setup, new LoginProgress()));
  }

  /**
   * Opens a session, freeing a connection slot once if the server is full. Takes longer if the
   * attempt waits for a frozen server or tries several passwords.
   */
  JdbcSession connect(Attempt attempt) throws ServerCallException {
    try {
      return loginSerialized(attempt).session();
    } catch (ServerCallException e) {
      if (e.errorCode() != ER_CON_COUNT_ERROR || !freeConnectionSlot.getAsBoolean()) {
        throw e;
      }
      return loginSerialized(attempt).session();
    }
  }

  /**
   * @param handler kills a client session when all connections are in use, and returns whether it
   *     did
   */
  public void onTooManyConnections(BooleanSupplier handler) {
    freeConnectionSlot = handler;
  }

  /**
   * A login made to verify that new connections succeed.
   *
   * @param usedCurrentPassword false if only a previous password worked
   */
  public record TestLogin(JdbcSession session, boolean usedCurrentPassword) {}

  /**
   * Opens a new session and returns it together with whether the currently configured password was
   * the one accepted.
   */
  public TestLogin testLogin() throws ServerCallException {
    int millis = (int) options.pollTimeout().toMillis();
    SuccessfulLogin result =
        loginSerialized(new Attempt(millis, dialect -> "", new LoginProgress()));
    return new TestLogin(
        result.session(), result.password().equals(options.credentials().password().get()));
  }

  /**
   * The parameters of one login.
   *
   * @param readTimeoutMillis the session's read timeout, a backstop for callers' deadlines
   * @param setup additional SET SESSION assignments, empty or starting with a comma
   * @param progress records how far the login has come
   */
  record Attempt(int readTimeoutMillis, Function<Dialect, String> setup, LoginProgress progress) {}

  private record SuccessfulLogin(JdbcSession session, String password) {}

  /**
   * Logs in one at a time if the account can lock, because concurrent rejected logins would lock
   * it.
   */
  private SuccessfulLogin loginSerialized(Attempt attempt) throws ServerCallException {
    boolean locked = false;
    try {
      locked =
          passwords.isThrottled()
              && loginLock.tryLock(LOGIN_LOCK_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
      return tryPasswords(attempt);
    } catch (InterruptedException e) {
      throw ServerCallException.interrupted();
    } finally {
      if (locked) {
        loginLock.unlock();
      }
    }
  }

  private SuccessfulLogin tryPasswords(Attempt attempt) throws ServerCallException {
    Set<String> rejected = new HashSet<>();
    for (Optional<String> next = nextPassword(rejected);
        next.isPresent();
        next = nextPassword(rejected)) {
      String password = next.get();
      try {
        JdbcSession result = connect(options.credentials().user(), password, attempt);
        passwords.recordAccepted(password);
        return new SuccessfulLogin(result, password);
      } catch (ServerCallException e) {
        if (!e.isPasswordRejected()) {
          throw e;
        }
        lastRejection = e;
        rejected.add(password);
        passwords.recordRejected(password);
      }
    }
    throw rejected.isEmpty()
        ? passwords.doesServerDelayFailures()
            ? probePort()
            : probeWithUnknownUser(attempt.progress())
        : Objects.requireNonNull(lastRejection);
  }

  /**
   * Returns the next password to try, or empty if none is available.
   *
   * @param rejected the passwords already rejected during this login
   */
  private Optional<String> nextPassword(Set<String> rejected) throws ServerCallException {
    try {
      return passwords.nextPassword(rejected);
    } catch (RuntimeException e) {
      throw ServerCallException.of(e);
    }
  }

  /**
   * Checks that the server is alive by logging in as an unknown user, which counts against no
   * account. Used when all passwords were rejected and another rejection might lock the account.
   * Disconnecting after the greeting would instead count against this host, which is blocked after
   * 100 errors.
   *
   * @return the earlier rejection if the server is alive, otherwise the connection failure
   */
  private ServerCallException probeWithUnknownUser(LoginProgress progress) {
    try {
      connect(GuardedLogin.DUMMY_USER, "", new Attempt(1000, dialect -> "", progress)).abort();
    } catch (ServerCallException e) {
      // MySQL picks a random authentication plugin for an unknown account. Since 8.4 that plugin
      // may be disabled, which is a refusal too and says nothing about MPP's own account.
      if (!e.isPasswordRejected() && e.errorCode() != ER_PLUGIN_IS_NOT_LOADED) {
        return e;
      }
    }
    return Objects.requireNonNull(lastRejection);
  }

  /** Like {@link #probeWithUnknownUser}, for a server that would delay that login too. */
  private ServerCallException probePort() {
    try {
      LoginProgress.testPort(options.address(), (int) options.pollTimeout().toMillis());
      return Objects.requireNonNull(lastRejection);
    } catch (IOException e) {
      return ServerCallException.of(e);
    }
  }

  /**
   * Opens a socket, waits for a login permit, logs in and initializes the session. Closes the
   * socket on failure.
   *
   * <p>A login that {@code connection_control} delays occupies a connection even after its client
   * has left. Background logins therefore wait twice as long after each unanswered one.
   */
  private JdbcSession connect(String user, String password, Attempt attempt)
      throws ServerCallException {
    LoginProgress progress = attempt.progress();
    int doublings =
        progress.waitsForFrozenServer && !flavor.isKnownMariaDb()
            ? Math.min(unansweredLogins.get(), MAX_TIMEOUT_DOUBLINGS)
            : 0;
    // A long wait must not keep the polls of other servers from logging in.
    LoginLimiter.Permit permit = doublings == 0 ? progress.permit : LoginLimiter.Permit.unlimited();
    Socket socket;
    try {
      socket = progress.connect(options.address(), (int) options.pollTimeout().toMillis());
      permit.acquire();
    } catch (IOException e) {
      throw ServerCallException.of(e);
    } catch (InterruptedException e) {
      progress.closeSocket();
      throw ServerCallException.interrupted();
    }
    try {
      return initializeSession(
          authenticate(socket, user, password, options.pollTimeout().multipliedBy(1L << doublings)),
          attempt);
    } catch (ServerCallException e) {
      progress.closeSocket();
      throw e;
    } finally {
      permit.release();
    }
  }

  /** Logs in, and notices if the server delays logins after failed ones. */
  private Connection authenticate(Socket socket, String user, String password, Duration timeout)
      throws ServerCallException {
    long startNanos = options.clock().getAsLong();
    try {
      Connection connection = login(socket, driverProperties(user, password, timeout), timeout);
      unansweredLogins.set(0);
      return connection;
    } catch (ServerCallException e) {
      boolean timedOut = e.kind() == ServerCallException.Kind.TIMEOUT;
      if (timedOut) {
        unansweredLogins.incrementAndGet();
      } else if (!e.isPasswordRejected()) {
        unansweredLogins.set(0);
      }
      if ((timedOut || e.isPasswordRejected())
          && passwords.hasRejections()
          && !flavor.isKnownMariaDb()
          && options.clock().getAsLong() - startNanos >= (timedOut ? 0 : LOGIN_DELAY_NANOS)) {
        passwords.setServerDelaysFailures(true);
      }
      throw e;
    }
  }

  /** Learns from an open session how the server punishes failed logins. */
  public void readLoginPolicy(Connection connection) throws SQLException {
    Dialect dialect = flavor.dialect();
    passwords.setLockoutEnabled(dialect.hasAccountLockout(connection));
    passwords.setServerDelaysFailures(!dialect.mariaDb() && ConnectionControl.isActive(connection));
  }

  public LoginPasswordSelector passwords() {
    return passwords;
  }

  /**
   * Returns a builder for a thread that logs in. Resolving a host name can block a virtual thread's
   * carrier, so that case uses a platform thread. Otherwise threads are virtual, because a thousand
   * platform threads are expensive.
   */
  public Thread.Builder threadBuilder(String role) {
    Thread.Builder builder = hostIsIpLiteral ? Thread.ofVirtual() : Thread.ofPlatform().daemon();
    return builder.name(options.threadName(role));
  }

  /**
   * Logs in over the connected socket, enforcing the configured server verification and response
   * limits.
   */
  private Connection login(Socket socket, Properties login, Duration stepTimeout)
      throws ServerCallException {
    ServerAddress address = options.address();
    try {
      ServerVerification identity = options.credentials().encryption().requiredIdentity(address);
      ResponseLimits bounds =
          new ResponseLimits(
              stepTimeout.multipliedBy(MAX_LOGIN_STEPS),
              PACKET_TIMEOUT,
              RESPONSE_TIMEOUT,
              heapDivisor);
      return new GuardedLogin(address.host(), address.port(), identity, bounds).open(socket, login);
    } catch (SQLException | IOException | RuntimeException e) {
      throw ServerCallException.of(e);
    }
  }

  private JdbcSession initializeSession(Connection connection, Attempt attempt)
      throws ServerCallException {
    try {
      Dialect dialect = flavor.detectOrVerify(connection.getMetaData().getDatabaseProductVersion());
      Map<String, String> row =
          Rows.queryRow(
              connection,
              dialect.sessionSetupSql()
                  + attempt.setup().apply(dialect)
                  + ";SELECT CONNECTION_ID() AS id, @@version AS version");
      connection.setNetworkTimeout(Runnable::run, attempt.readTimeoutMillis());
      return new JdbcSession(
          connection,
          Long.parseLong(Rows.text(row, "id")),
          PlainText.sanitizeLine(Rows.text(row, "version"), MAX_VERSION_LENGTH));
    } catch (ServerCallException | SQLException | RuntimeException e) {
      JdbcSession.abort(connection);
      throw ServerCallException.of(e);
    }
  }

  private Properties driverProperties(String user, String password, Duration timeout) {
    String millis = Long.toString(timeout.toMillis());
    Properties properties = new Properties();
    properties.setProperty("user", user);
    properties.setProperty("password", password);
    properties.setProperty("connectTimeout", millis);
    properties.setProperty("socketTimeout", millis);
    properties.setProperty("allowMultiQueries", "true");
    ConnectionSecurity encryption = options.credentials().encryption();
    properties.setProperty(
        "allowPublicKeyRetrieval", Boolean.toString(encryption.allowPublicKeyRetrieval()));
    encryption
        .serverPublicKeyFile()
        .ifPresent(file -> properties.setProperty("serverRSAPublicKeyFile", file.toString()));
    properties.setProperty("connectionCollation", "utf8mb4_general_ci");
    return properties;
  }
}

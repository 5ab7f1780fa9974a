package dev.mpp.node.mysql.check;

import dev.mpp.checkpoints.ProbeAccount;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.readiness.EventState;
import dev.mpp.core.readiness.ServerProfile;
import dev.mpp.core.readiness.ServerProfile.Kind;
import dev.mpp.core.readiness.ServerProfileBuilder;
import dev.mpp.node.mysql.sql.LoginBarrierText;
import dev.mpp.node.mysql.sql.Privileges;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.statements.Dialect;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the properties by which readiness checks compare servers: settings, plugins and the result
 * of {@code mpp.describe_server}. It uses MPP's own account, changes nothing and takes no locks.
 */
public final class ServerTraitsReader {
  private static final Map<String, Boolean> COMPARED_BY_NAME = new ConcurrentHashMap<>();

  /**
   * With {@link #MAX_NAME_LENGTH}, bounds the memory that a server can occupy with invented names.
   */
  private static final int MAX_REMEMBERED_NAMES = 10_000;

  private static final int MAX_NAME_LENGTH = 128;

  /** The procedure's row limit. A result of this size is truncated. */
  private static final int MAX_ROWS = 3000;

  /** Errors that mean the server is not prepared or the account may not call the procedure. */
  private static final Set<Integer> UNAVAILABLE_ERROR_CODES =
      Set.of(1044, 1049, 1142, 1227, 1305, 1370);

  /** Occurs with hundreds of thousands of tables. */
  private static final int ER_STATEMENT_TIMEOUT = 1969;

  private static final String SET_TIMEOUT_SQL = "SET SESSION max_statement_time = 30";

  private static final Set<String> SYSTEM_USERS =
      Set.of(
          "mppfence",
          ProbeAccount.USER,
          "mariadb.sys",
          "mysql.sys",
          "mysql.session",
          "mysql.infoschema");

  /**
   * Reads the UTC offset, which also works for the system time zone, whose name changes with
   * daylight saving time.
   */
  private static final String UTC_OFFSET_QUERY =
      "SELECT COALESCE(TIMESTAMPDIFF(MINUTE, UTC_TIMESTAMP(),"
          + " CONVERT_TZ(UTC_TIMESTAMP(), '+00:00', @@global.time_zone)), '') AS minutes";

  private static final String CACHED_BYTES_QUERY =
      "SHOW GLOBAL STATUS LIKE 'Innodb_buffer_pool_bytes_data'";

  private static final long CACHED_BYTES_STEP = 32 << 20;

  private static final String PLUGINS_QUERY =
      "SELECT PLUGIN_NAME AS name, PLUGIN_TYPE AS type FROM information_schema.PLUGINS"
          + " WHERE PLUGIN_STATUS = 'ACTIVE'";

  private static final String SWITCH_EVENTS_QUERY =
      "SELECT 1 FROM information_schema.ROUTINES"
          + " WHERE ROUTINE_SCHEMA = 'mpp' AND ROUTINE_NAME = 'switch_events'";

  private static final String BLOCKED_ACCOUNTS_QUERY = "SELECT user, host FROM mpp.blocked";

  private final Connection connection;
  private final boolean mariaDb;
  private final List<String> nodeUsers;
  private final Map<Kind, Map<String, String>> traitsByKind = new EnumMap<>(Kind.class);
  private @Nullable Boolean cachedCanSwitchEvents;

  private ServerTraitsReader(ServerSession server, List<String> nodeUsers) {
    this.connection = server.connection();
    this.mariaDb = server.isMariaDb();
    this.nodeUsers = nodeUsers;
  }

  /**
   * Reads the traits, blocking for at most a minute. The session stays open.
   *
   * @param nodeUsers MPP's users, whose accounts are defined separately on each server and are not
   *     compared
   * @throws IOException if the server fails; the message names it
   */
  public static ServerProfile read(
      ServerSession session, List<String> nodeUsers, ServiceName service) throws IOException {
    ServerAddress server = session.address();
    try {
      ServerTraitsReader reader = new ServerTraitsReader(session, nodeUsers);
      String version = reader.readSettingsAndVersion(session);
      reader.readProcedureTraits(); // Keeps the later queries out of MySQL's slow query log.
      reader.readPlugins();
      reader.readNamedChannels();
      var profile =
          ServerProfileBuilder.builder()
              .service(service)
              .address(server)
              .version(version)
              .sections(reader.traitsByKind)
              .build();
      return profile.delaysFailedLogins() && ProbeAccountPlanner.isUsable(reader.connection)
          ? profile.withMeasurement(ServerProfile.PROBE_ACCOUNT, 1)
          : profile;
    } catch (SQLException e) {
      throw new IOException(server + ": " + e.getMessage(), e);
    }
  }

  /** Returns the mutable map of collected values of this kind, by item name. */
  private Map<String, String> traitsOf(Kind kind) {
    return traitsByKind.computeIfAbsent(kind, k -> new HashMap<>());
  }

  /**
   * Collects the server's variables, writability, cache use and free disk space into the profile,
   * and returns its version.
   */
  private String readSettingsAndVersion(ServerSession server) throws SQLException {
    Map<String, String> values = new HashMap<>();
    for (Map<String, String> row : Rows.queryRows(connection, "SHOW GLOBAL VARIABLES")) {
      String name = Rows.text(row, "Variable_name").toLowerCase(Locale.ROOT);
      values.put(name, Rows.text(row, "Value"));
      if (isComparedVariable(name)) {
        traitsOf(Kind.SETTING)
            .put(
                name, LoginBarrierText.omitFromVariable(connection, name, Rows.text(row, "Value")));
      }
    }
    traitsOf(Kind.SETTING).put("utc_offset", Rows.queryValue(connection, UTC_OFFSET_QUERY));
    traitsOf(Kind.MEASURE)
        .put(ServerProfile.WRITABLE, ReadOnlyFlag.isOn(values, "read_only") ? "0" : "1");
    long freeDiskBytes = freeDiskBytes(server.address().host(), values);
    if (freeDiskBytes >= 0) {
      traitsOf(Kind.MEASURE).put(ServerProfile.DISK, Long.toString(freeDiskBytes));
    }
    long cachedBytes = Rows.number(Rows.queryRow(connection, CACHED_BYTES_QUERY), "Value");
    traitsOf(Kind.MEASURE)
        .put(ServerProfile.CACHED, Long.toString(roundDown(cachedBytes & -CACHED_BYTES_STEP)));
    return values.getOrDefault("version", "");
  }

  /** Remembers the rule's result, because every inspection sees the same several hundred names. */
  private static boolean isComparedVariable(String name) {
    return COMPARED_BY_NAME.size() < MAX_REMEMBERED_NAMES && name.length() <= MAX_NAME_LENGTH
        ? COMPARED_BY_NAME.computeIfAbsent(name, ServerProfile::isComparedVariable)
        : ServerProfile.isComparedVariable(name);
  }

  /**
   * Returns the free space in the data directory if the server runs on this host, otherwise -1,
   * because servers do not report it.
   */
  private static long freeDiskBytes(String address, Map<String, String> variables) {
    String dataDir = variables.getOrDefault("datadir", "");
    try {
      InetAddress resolved = InetAddress.getByName(address);
      boolean isLocal =
          (resolved.isLoopbackAddress() || NetworkInterface.getByInetAddress(resolved) != null)
              && InetAddress.getLocalHost().getHostName().equals(variables.get("hostname"));
      long bytes =
          isLocal && !dataDir.isEmpty()
              ? Files.getFileStore(Path.of(dataDir)).getUsableSpace()
              : -1;
      return roundDown(bytes);
    } catch (IOException | RuntimeException e) {
      return -1; // The server runs in a container, or this process lacks permission.
    }
  }

  /** Rounds by up to an eighth, because every change of a profile is sent to all nodes. */
  private static long roundDown(long bytes) {
    return bytes < 8 ? bytes : bytes & -(Long.highestOneBit(bytes) >> 3);
  }

  private void readPlugins() throws SQLException {
    for (Map<String, String> row : Rows.queryRows(connection, PLUGINS_QUERY)) {
      traitsOf(Kind.PLUGIN)
          .put(Rows.text(row, "name"), Rows.text(row, "type").toLowerCase(Locale.ROOT));
    }
  }

  private void readNamedChannels() throws SQLException {
    for (ReplicationChannel channel : ReplicationChannel.readAll(connection, Dialect.of(mariaDb))) {
      if (channel.isNamed() && !channel.name().startsWith("group_replication_")) {
        boolean working = channel.isConnected() && channel.isSqlThreadRunning();
        traitsOf(working ? Kind.CHANNEL : Kind.STOPPED_CHANNEL)
            .put(channel.name(), channel.sourceHostAndPort());
      }
    }
  }

  private void readProcedureTraits() throws SQLException {
    List<List<Map<String, String>>> resultSets;
    try {
      if (mariaDb) {
        Rows.query(connection, SET_TIMEOUT_SQL);
      }
      resultSets = Rows.query(connection, "CALL mpp.describe_server()");
    } catch (SQLException e) {
      boolean timedOut = e.getErrorCode() == ER_STATEMENT_TIMEOUT;
      if (!timedOut && !UNAVAILABLE_ERROR_CODES.contains(e.getErrorCode())) {
        throw e;
      }
      String reason =
          timedOut
              ? "there are too many tables to inspect within 30 s"
              : "run mpp mysql prepare --all to create the procedure mpp.describe_server (%s)"
                  .formatted(e.getMessage());
      traitsOf(Kind.NOT_COMPARED).put("accounts, privileges, events and tables", reason);
      return;
    }
    for (Kind kind : List.of(Kind.ACCOUNT, Kind.GRANT, Kind.EVENT, Kind.SCHEMA, Kind.ENGINE)) {
      traitsOf(kind);
    }
    Set<Kind> truncatedKinds = new TreeSet<>();
    for (List<Map<String, String>> rows : resultSets) {
      for (Map<String, String> row : rows) {
        Kind kind = Kind.fromExternalName(Rows.text(row, "kind"));
        if (rows.size() >= MAX_ROWS) {
          truncatedKinds.add(kind);
        }
        traitsOf(kind).put(Rows.text(row, "name"), normalizeValue(kind, Rows.text(row, "value")));
      }
    }
    for (Kind kind : truncatedKinds) {
      traitsByKind.remove(kind);
      String description =
          kind.externalName().toLowerCase(Locale.ROOT)
              + "s, of which there are "
              + MAX_ROWS
              + " or more";
      traitsOf(Kind.NOT_COMPARED).put(description, "compare them manually if needed");
    }
    removeExpectedAccountDifferences();
  }

  /**
   * Normalizes an event's state, because "disabled on replica" has two names. Other values are
   * unchanged.
   */
  private String normalizeValue(Kind kind, String value) throws SQLException {
    if (kind != Kind.EVENT) {
      return value;
    }
    boolean asReplica = value.matches("(?s)state=(SLAVESIDE|REPLICA_SIDE)_DISABLED.*");
    EventState state =
        asReplica
            ? canSwitchEvents() ? EventState.ENABLED_ON_PROMOTION : EventState.REPLICA_SIDE_DISABLED
            : value.startsWith("state=ENABLED") ? EventState.ENABLED : EventState.DISABLED;
    return value.replaceFirst("state=[A-Z_]*", "state=" + state.externalName());
  }

  /**
   * Returns whether a promotion enables the events that were enabled on the former ACTIVE server.
   */
  private boolean canSwitchEvents() throws SQLException {
    if (cachedCanSwitchEvents == null) {
      Set<String> privileges = Privileges.readGranted(connection, "").global();
      cachedCanSwitchEvents =
          mariaDb
              ? Rows.exists(connection, SWITCH_EVENTS_QUERY)
              : privileges.contains("SET USER ID") || privileges.contains("SET ANY DEFINER");
    }
    return cachedCanSwitchEvents;
  }

  /**
   * Removes MPP's and the system's accounts, which are per server, and account locks that a fence
   * set on this server only.
   */
  private void removeExpectedAccountDifferences() throws SQLException {
    for (Kind kind : List.of(Kind.ACCOUNT, Kind.GRANT)) {
      traitsByKind.getOrDefault(kind, new HashMap<>()).keySet().removeIf(this::isInternalAccount);
    }
    Map<String, String> accounts = traitsByKind.get(Kind.ACCOUNT);
    if (accounts == null || accounts.isEmpty()) {
      return;
    }
    try {
      for (Map<String, String> row : Rows.queryRows(connection, BLOCKED_ACCOUNTS_QUERY)) {
        accounts.computeIfPresent(
            "'" + Rows.text(row, "user") + "'@'" + Rows.text(row, "host") + "'",
            (name, value) -> value.replace(";lock=on", ""));
      }
    } catch (SQLException e) {
      if (e.getErrorCode() != 1146 && !UNAVAILABLE_ERROR_CODES.contains(e.getErrorCode())) {
        throw e;
      }
    }
  }

  /** Returns whether the quoted account name belongs to MPP or a system user. */
  private boolean isInternalAccount(String name) {
    return Stream.concat(nodeUsers.stream(), SYSTEM_USERS.stream())
        .anyMatch(user -> name.startsWith("'" + user + "'@"));
  }
}

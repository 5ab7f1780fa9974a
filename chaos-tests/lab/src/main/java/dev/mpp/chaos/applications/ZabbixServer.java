package dev.mpp.chaos.applications;

import dev.mpp.chaos.check.ApplicationOutcome;
import dev.mpp.chaos.check.ZabbixHistory;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.RepeatingTask;
import dev.mpp.chaos.process.Template;
import dev.mpp.chaos.process.UncheckedIo;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.zip.GZIPInputStream;

/**
 * Debian's Zabbix server with its own database, and a sender that gives it five values a second.
 * Each value is the Unix time in milliseconds at which it was sent.
 */
final class ZabbixServer extends Application {
  static final String LABEL = "zabbix";

  private static final Path SQL_FILES = Path.of("/usr/share/zabbix-server-mysql");

  /** The rows without which the server does not start. Templates would only cost time. */
  private static final Pattern REQUIRED_ROWS =
      Pattern.compile(
          "^INSERT INTO `(role|role_rule|users|usrgrp|users_groups|hstgrp|config"
              + "|config_autoreg_tls|regexps|expressions)`");

  private static final String REQUEST =
      """
      {"request":"sender data","data":[{"host":"shop","key":"sent","value":"%d"}]}""";
  private static final int SEND_TIMEOUT_MILLIS = 5_000;

  private final ZabbixHistory history = new ZabbixHistory();
  private Optional<RepeatingTask> sender = Optional.empty();

  ZabbixServer(ApplicationHost host, Route route) {
    super(host, route, LABEL);
  }

  /** Returns installation instructions if Zabbix is missing. */
  static Optional<String> missingToolHint() {
    return Route.missingToolHint("zabbix_server", "zabbix-server-mysql");
  }

  /** Returns the script that creates the database of the route's Zabbix server. */
  static String schema(Route route) {
    String rows =
        readSql("data")
            .lines()
            .filter(REQUIRED_ROWS.asPredicate())
            .collect(Collectors.joining("\n"));
    return Template.fill(
        "/lab/zabbix.sql",
        Map.of(
            "database",
            database(route),
            "account",
            route.account(),
            "schema",
            readSql("schema"),
            "rows",
            rows));
  }

  private static String readSql(String name) {
    return UncheckedIo.get(
        () -> {
          try (InputStream in =
              new GZIPInputStream(Files.newInputStream(SQL_FILES.resolve(name + ".sql.gz")))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
          }
        });
  }

  private static String database(Route route) {
    return "zabbix_" + route.account();
  }

  private int listenPort() {
    return 10_051 + route.ordinal();
  }

  @Override
  ChildProcess launch() {
    Path directory = host.folder().resolve(name());
    LabDirectory.deleteRecursively(directory);
    Map<String, Object> values =
        Map.of(
            "listen.port", listenPort(),
            "host", route.databaseHost(host.lab().topology()),
            "port", route.databasePort(host.lab().topology()),
            "database", database(route),
            "account", route.account(),
            "password", host.lab().endpoints().password(),
            "tls", route.usesTls() ? "DBTLSConnect=required" : "");
    LabDirectory.write(directory.resolve("zabbix.conf"), Template.fill("/lab/zabbix.conf", values));
    sender =
        Optional.of(
            host.network()
                .runInside(
                    () -> new RepeatingTask(name(), Duration.ofMillis(200), this::sendValue)));
    return host.start(name(), route, "zabbix_server -f -c zabbix.conf", Map.of(), directory);
  }

  /** Sends a value in the protocol of {@code zabbix_sender}, and records the answer. */
  private void sendValue() {
    long value = System.currentTimeMillis();
    byte[] request = REQUEST.formatted(value).getBytes(StandardCharsets.UTF_8);
    byte[] header = "ZBXD\1".getBytes(StandardCharsets.UTF_8);
    ByteBuffer packet =
        ByteBuffer.allocate(header.length + Long.BYTES + request.length)
            .order(ByteOrder.LITTLE_ENDIAN)
            .put(header)
            .putLong(request.length)
            .put(request);
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress("127.0.0.1", listenPort()), SEND_TIMEOUT_MILLIS);
      socket.setSoTimeout(SEND_TIMEOUT_MILLIS);
      socket.getOutputStream().write(packet.array());
      String reply = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      history.recordSent(value, reply.contains("processed: 1;"));
    } catch (IOException e) {
      history.recordSent(value, false);
    }
  }

  @Override
  boolean hasWrittenSince(long unixMillis, DatabaseServer active) {
    return !readValues(active, unixMillis).isEmpty();
  }

  @Override
  ApplicationOutcome evaluate(long faultMillis, long endMillis, DatabaseServer active) {
    boolean hasExited = !isRunning();
    List<ZabbixHistory.StoredValue> stored = readValues(active, history.oldestUncheckedValue());
    return history.check(faultMillis, endMillis, stored, hasExited, readNewLogLines());
  }

  private List<ZabbixHistory.StoredValue> readValues(DatabaseServer active, long fromValue) {
    String sql =
        "SELECT value, ROUND(UNIX_TIMESTAMP(stored_at) * 1000) FROM %s.history_uint WHERE value >= %d"
            .formatted(database(route), fromValue);
    return query(active, sql).stream()
        .map(row -> new ZabbixHistory.StoredValue(Long.parseLong(row[0]), Long.parseLong(row[1])))
        .toList();
  }

  @Override
  boolean isPool() {
    return false;
  }

  @Override
  public void close() {
    super.close();
    sender.ifPresent(RepeatingTask::close);
    history.clear();
  }
}

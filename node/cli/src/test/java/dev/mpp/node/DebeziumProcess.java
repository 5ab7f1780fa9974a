package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertNotNull;

import dev.mpp.TcpProxy;
import dev.mpp.TestProcesses;
import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Debezium's embedded engine in its own JVM, which captures {@code app.t} through a proxy that
 * stands for the load balancer. Not thread-safe.
 */
final class DebeziumProcess implements AutoCloseable {
  private static final Pattern NEW_ROW =
      Pattern.compile("\"after\":\\{\"id\":(\\d+),\"v\":(-?\\d+)");

  private final Path dir;
  private final TcpProxy proxy;
  private Process process;

  /** Creates the reader's account on the writable server, and starts with a snapshot. */
  DebeziumProcess(Path dir, ServerProcess source) throws IOException, SQLException {
    this.dir = Files.createDirectory(dir);
    proxy = new TcpProxy(source.address().port());
    source.execute(
        "CREATE USER cdc IDENTIFIED BY 'cdc'; GRANT SELECT, RELOAD, LOCK TABLES, SHOW DATABASES,"
            + " REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO cdc");
    Files.createFile(dir.resolve("events"));
    Files.writeString(
        dir.resolve("settings"),
        """
        name=test
        topic.prefix=test
        connector.class=io.debezium.connector.%s
        database.hostname=127.0.0.1
        database.port=%d
        database.user=cdc
        database.password=cdc
        database.server.id=900
        database.include.list=app
        connect.keep.alive.interval.ms=4000
        heartbeat.interval.ms=1000
        retriable.restart.connector.wait.ms=2000
        offset.flush.interval.ms=500
        offset.storage=org.apache.kafka.connect.storage.FileOffsetBackingStore
        offset.storage.file.filename=%s/offsets
        schema.history.internal=io.debezium.storage.file.history.FileSchemaHistory
        schema.history.internal.file.filename=%3$s/history
        converter.schemas.enable=false
        """
            .formatted(
                source instanceof MariaDbProcess
                    ? "mariadb.MariaDbConnector"
                    : "mysql.MySqlConnector",
                proxy.port(),
                dir));
    start();
  }

  private void start() throws IOException {
    String libraries;
    try (InputStream in = getClass().getResourceAsStream("/debezium.classpath")) {
      assertNotNull(in, "build the module chaos-tests/debezium-reader first");
      libraries = new String(in.readAllBytes(), StandardCharsets.UTF_8).strip();
    }
    String reader =
        getClass()
            .getResource("/debezium.classpath")
            .getPath()
            .replaceAll("^file:|!?/debezium.classpath$", "");
    process =
        new ProcessBuilder(
                TestProcesses.JAVA,
                "-Xmx256m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                URI.create(reader).getPath() + File.pathSeparator + libraries,
                "dev.mpp.debezium.DebeziumReader",
                dir.resolve("settings").toString(),
                dir.resolve("events").toString())
            .redirectErrorStream(true)
            .redirectOutput(dir.resolve("log").toFile())
            .start();
  }

  /** Disconnects the reader, and sends its next connection to the server. */
  void redirectTo(ServerProcess server) throws IOException {
    proxy.redirectTo(server.address().port());
  }

  /** Restarts the reader at its stored position. */
  void restart() throws Exception {
    process.destroyForcibly().waitFor();
    start();
  }

  /** Deletes the stored position, so that the reader starts with a new snapshot. */
  void restartWithSnapshot() throws Exception {
    process.destroyForcibly().waitFor();
    Files.delete(dir.resolve("offsets"));
    Files.delete(dir.resolve("history"));
    start();
  }

  boolean isAlive() {
    return process.isAlive();
  }

  /** Returns the inserted rows that were delivered so far, as {@code id=v}. */
  Set<String> deliveredRows() throws IOException {
    return NEW_ROW
        .matcher(Files.readString(dir.resolve("events")))
        .results()
        .map(row -> row.group(1) + "=" + row.group(2))
        .collect(Collectors.toSet());
  }

  /** Returns the log since the last start. */
  String log() throws IOException {
    return Files.readString(dir.resolve("log"), StandardCharsets.ISO_8859_1);
  }

  @Override
  public void close() throws IOException {
    process.destroyForcibly().onExit().join();
    proxy.close();
  }
}

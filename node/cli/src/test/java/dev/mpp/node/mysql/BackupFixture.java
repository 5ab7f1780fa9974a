package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.node.mysql.sql.ServerProcess;
import dev.mpp.servers.DatabaseInstance;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** A dump, and its recovery with the vendor's tools as "Recover across a rejoin" describes it. */
public final class BackupFixture {
  private static final Duration TIMEOUT = Duration.ofSeconds(120);

  private final Path dir;
  private final Path dump;
  private final boolean mariaDb;

  /** Dumps the schemas {@code app} and {@code mpp} of a server. */
  public BackupFixture(Path dir, ServerProcess server) throws Exception {
    this.dir = dir;
    dump = dir.resolve("backup.dump");
    mariaDb = server instanceof MariaDbProcess;
    List<String> command = client(server, mariaDb ? "mariadb-dump" : "mysqldump");
    command.addAll(
        mariaDb ? List.of("--master-data=2", "--gtid") : List.of("--set-gtid-purged=ON"));
    command.addAll(
        List.of("--single-transaction", "--result-file=" + dump, "--databases", "app", "mpp"));
    run(new ProcessBuilder(command));
  }

  /** Deletes all binary logs of a server, except for a new, empty file. */
  public static void purgeBinaryLogs(ServerProcess server) throws Exception {
    server.execute("FLUSH LOCAL BINARY LOGS");
    String newest = server.queryRows("SHOW BINARY LOGS").getLast().get("Log_name");
    Awaitility.await("the old files are purged")
        .atMost(TIMEOUT)
        .until(
            () -> {
              server.execute("PURGE BINARY LOGS TO '" + newest + "'");
              return server.queryRows("SHOW BINARY LOGS").size() == 1;
            });
  }

  /** Returns the only subdirectory of an archive. */
  public static Path onlyEntryOf(Path archive) throws Exception {
    try (Stream<Path> entries = Files.list(archive)) {
      List<Path> all = entries.toList();
      assertEquals(1, all.size(), all::toString);
      return all.getFirst();
    }
  }

  /** Restores the dump, replays any archive and then the ACTIVE server's logs, and compares. */
  public void assertRecovers(Optional<Path> archived, ServerProcess active, String... tables)
      throws Exception {
    try (ServerProcess target =
        mariaDb ? MariaDbProcess.startUnprepared(99) : MySqlProcess.startUnprepared(99)) {
      target.execute("SET GLOBAL read_only = 0, GLOBAL max_allowed_packet = 268435456");
      target.execute(mariaDb ? "SET GLOBAL gtid_strict_mode = 0" : "DO 0");
      load(target, dump);
      if (archived.isPresent()) {
        try (Stream<Path> entries = Files.list(archived.get())) {
          List<String> files =
              entries.map(Path::toString).filter(f -> !f.endsWith("CONTENTS")).sorted().toList();
          replay(target, files, dump);
        }
      }
      Path data = Path.of(active.queryValue("SELECT @@datadir"));
      active.execute("FLUSH LOCAL BINARY LOGS");
      List<String> activeFiles =
          active.queryRows("SHOW BINARY LOGS").stream()
              .map(row -> data.resolve(row.get("Log_name")).toString())
              .toList();
      replay(
          target,
          activeFiles.subList(0, activeFiles.size() - 1),
          archived.map(directory -> directory.resolve("CONTENTS")).orElse(dump));
      for (String table : tables) {
        String sum = "CHECKSUM TABLE app." + table;
        assertEquals(active.queryRows(sum), target.queryRows(sum), table);
      }
    }
  }

  /** MySQL skips the GTIDs that it has. MariaDB needs the position that a file names. */
  private void replay(ServerProcess target, List<String> files, Path positionFile)
      throws Exception {
    Path sql = dir.resolve("replay.dump");
    List<String> command =
        new ArrayList<>(
            List.of(
                program(target, mariaDb ? "mariadb-binlog" : "mysqlbinlog"),
                "--no-defaults",
                "--verify-binlog-checksum",
                "--result-file=" + sql));
    if (mariaDb) {
      String pattern = positionFile.equals(dump) ? "gtid_slave_pos='([^']*)'" : "end-position (.*)";
      Matcher position = Pattern.compile(pattern).matcher(Files.readString(positionFile));
      assertTrue(position.find(), positionFile::toString);
      command.add("--start-position=" + position.group(1));
    }
    command.addAll(files);
    run(new ProcessBuilder(command));
    load(target, sql);
  }

  private void load(ServerProcess target, Path sql) throws Exception {
    List<String> command = client(target, mariaDb ? "mariadb" : "mysql");
    command.addAll(List.of("--binary-mode", "--max-allowed-packet=256M"));
    run(new ProcessBuilder(command).redirectInput(sql.toFile()));
  }

  private void run(ProcessBuilder process) throws Exception {
    DatabaseInstance.runToCompletion(process, dir.resolve("backup.log"), TIMEOUT);
  }

  private static List<String> client(ServerProcess server, String name) throws Exception {
    return new ArrayList<>(
        List.of(
            program(server, name),
            "--no-defaults",
            "-uroot",
            "-h127.0.0.1",
            "-P" + server.address().port()));
  }

  private static String program(ServerProcess server, String name) throws Exception {
    Path program = Path.of(server.queryValue("SELECT @@basedir"), "bin", name);
    assumeTrue(Files.isExecutable(program), program + " is not installed");
    return program.toString();
  }
}

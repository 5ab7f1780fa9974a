package dev.mpp.node.mysql.admin;

import dev.mpp.checkpoints.mysql.Fingerprint;
import dev.mpp.checkpoints.mysql.ServerIdentity;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.admin.TakeBack.Sessions;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.connection.ShownCertificate;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.SqlText;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.X509Certificate;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Gives a MariaDB server the data of another one with MariaDB's own {@code mariadb-dump} and {@code
 * mariadb}, which run here. Nothing is written to its binary log, which begins anew; it stays
 * read-only. Passwords go through files that only this user can read and that are gone afterwards,
 * and only to servers that have shown who they are.
 */
public record MariaDbCopy(
    Sessions server,
    Sessions other,
    NodeAddress address,
    NodeAddress donor,
    Credentials account,
    boolean plain)
    implements Rebuild {
  private static final int LONGEST_ERROR = 400;
  private static final Duration GREETING = Duration.ofSeconds(5);
  private static final String DATA =
      "--flush-privileges --single-transaction --master-data=1 --gtid --triggers --ignore-table=mysql.proc --ignore-table=mysql.event";
  private static final String PROGRAMS =
      "--no-data --no-create-db --no-create-info --skip-triggers --routines --events";
  private static final String REVOKES = "SET GLOBAL automatic_sp_privileges = ";

  /**
   * Looks whether it can be done; changes nothing.
   *
   * @param server sessions of the account at the server
   * @param other and at the one that has the data
   * @param account an administrator's, on both
   * @param plain also in plain text, to servers that show nothing
   * @throws IOException if it cannot; the message has the remedy
   */
  public static MariaDbCopy plan(
      Sessions server, Sessions other, Credentials account, boolean plain) throws IOException {
    for (String tool : List.of("mariadb-dump", "mariadb")) {
      if (path().noneMatch(dir -> Files.isExecutable(dir.resolve(tool)))) {
        throw new IOException(
            tool
                + " is not on the PATH here: install MariaDB's client programs (mariadb-client), or"
                + " copy the data yourself (docs/repair.md)");
      }
    }
    try (ServerSession here = server.open();
        ServerSession donor = other.open()) {
      for (NodeAddress to : List.of(here.address(), donor.address())) {
        var unused = identity(to, account, plain);
      }
      return new MariaDbCopy(server, other, here.address(), donor.address(), account, plain);
    }
  }

  private static Stream<Path> path() {
    return Stream.of(
            Optional.ofNullable(System.getenv("PATH")).orElse("").split(File.pathSeparator, -1))
        .map(Path::of);
  }

  /** How the tools know the server, as lines of an option file. */
  private static String identity(NodeAddress to, Credentials account, boolean plain)
      throws IOException {
    return switch (account.encryption().identity(to)) {
      case ServerIdentity.Plain _ -> "skip-ssl\n";
      case ServerIdentity.Anybody _ when plain -> "skip-ssl\n";
      case ServerIdentity.Anybody a ->
          throw new IOException(
              to
                  + " has not shown who it is, so no tool may tell it a password: "
                  + a.remedy()
                  + "; or add --no-replication-tls, where servers have no TLS");
      case ServerIdentity.Remembered r -> {
        X509Certificate known =
            ShownCertificate.certificate(to, GREETING)
                .filter(shown -> r.prints().contains(Fingerprint.of(shown)))
                .orElseThrow(
                    () -> new IOException(to + " shows another certificate; " + r.remedy()));
        // The tools of 10.11 know ssl-fp inside of a host only, and no other digest.
        yield "host=\"host=%s;ssl-fp=%s\"\n".formatted(to.host(), Fingerprint.sha1(known));
      }
      case ServerIdentity.Signed s ->
          s.authority().map(file -> "ssl-ca=" + file.toAbsolutePath() + "\n").orElse("")
              + "ssl-verify-server-cert\n";
    };
  }

  @Override
  public End run(Duration limit) throws IOException {
    FileAttribute<?> mine =
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));
    Path dir = Files.createTempDirectory("mpp-copy", mine);
    try {
      options(dir.resolve("from"), donor);
      options(dir.resolve("to"), address);
      List<String> schemas;
      try (ServerSession session = other.open()) {
        schemas = schemas(session);
      }
      List<String> own =
          schemas.stream().filter(name -> !List.of("mysql", "mpp").contains(name)).toList();
      String revokes = empty();
      // MPP's procedures last: with them it starts replication, which needs the position first.
      if (!own.isEmpty()) {
        // Views may call functions.
        copy(own, "--no-data --no-create-info --skip-triggers --routines", dir, limit);
      }
      copy(schemas, DATA, dir, limit);
      try (ServerSession session = server.open();
          ServerSession donor = other.open()) {
        var unused = ReplicaSetup.completeState(session, donor, ReplicaSetup.BY_ADMINISTRATOR);
      }
      copy(schemas, PROGRAMS, dir, limit);
      try (ServerSession session = server.open()) {
        Rows.query(session.connection(), REVOKES + revokes);
      } catch (SQLException e) {
        throw new IOException(address + ": " + e.getMessage() + "; run " + REVOKES + revokes, e);
      }
      return End.READY;
    } finally {
      for (String name : List.of("from", "to", "err0", "err1", "out")) {
        Files.deleteIfExists(dir.resolve(name));
      }
      Files.delete(dir);
    }
  }

  private void options(Path file, NodeAddress to) throws IOException {
    Files.writeString(
        file,
        "[client]\nhost=%s\nport=%d\nprotocol=tcp\nuser=\"%s\"\npassword=\"%s\"\n%s"
            .formatted(
                to.host(),
                to.port(),
                quoted(account.user()),
                quoted(account.password().get()),
                identity(to, account, plain)));
  }

  /** As option files want it: backslash sequences are read inside of quotes. */
  private static String quoted(String value) {
    return value.replace("\\", "\\\\").replace("\"", "\\\"");
  }

  private static List<String> schemas(ServerSession at) throws IOException {
    return at.ask(c -> Rows.column(c, "SHOW DATABASES")).stream()
        .filter(name -> !List.of("information_schema", "performance_schema", "sys").contains(name))
        .toList();
  }

  /**
   * From here on what the server had is lost.
   *
   * @return whether dropping a procedure revokes the rights to call it, as it did before: the dump
   *     has those rights first, and then drops each procedure before it makes it
   */
  private String empty() throws IOException {
    try (ServerSession session = server.open()) {
      Connection c = session.connection();
      if (session.writable()) {
        throw new IOException(address + " takes writes: nothing was done");
      }
      Rows.query(c, "SET SESSION sql_log_bin = 0, foreign_key_checks = 0");
      Rows.query(c, "DROP DATABASE IF EXISTS mpp;STOP SLAVE");
      for (String name : schemas(session)) {
        if (!name.equals("mysql")) {
          Rows.query(c, "DROP DATABASE " + SqlText.identifier(name));
        }
      }
      Rows.query(c, "RESET MASTER;SET GLOBAL gtid_slave_pos = ''");
      String revokes = Rows.value(c, "SELECT @@GLOBAL.automatic_sp_privileges");
      Rows.query(c, REVOKES + 0);
      return revokes;
    } catch (SQLException e) {
      throw new IOException(address + ": " + e.getMessage() + "; run this again with --copy", e);
    }
  }

  private void copy(List<String> schemas, String options, Path dir, Duration limit)
      throws IOException {
    List<String> dump =
        new ArrayList<>(List.of("mariadb-dump", "--defaults-file=" + dir.resolve("from")));
    dump.addAll(List.of((options + " --databases").split(" ", -1)));
    dump.addAll(schemas);
    List<String> load =
        List.of(
            "mariadb",
            "--defaults-file=" + dir.resolve("to"),
            "--init-command=SET SESSION sql_log_bin = 0");
    List<List<String>> commands = List.of(dump, load);
    List<ProcessBuilder> builders = new ArrayList<>();
    for (List<String> command : commands) {
      builders.add(
          new ProcessBuilder(command).redirectError(dir.resolve("err" + builders.size()).toFile()));
    }
    builders.getLast().redirectOutput(dir.resolve("out").toFile());
    List<Process> running = ProcessBuilder.startPipeline(builders);
    long end = System.nanoTime() + limit.toNanos();
    try {
      for (int i = running.size() - 1; i >= 0; i--) {
        boolean ended = running.get(i).waitFor(end - System.nanoTime(), TimeUnit.NANOSECONDS);
        if (!ended || running.get(i).exitValue() != 0) {
          String said =
              Files.readString(dir.resolve("err0"), StandardCharsets.ISO_8859_1).strip()
                  + Files.readString(dir.resolve("err1"), StandardCharsets.ISO_8859_1).strip();
          throw new IOException(
              "%s: the copy from %s failed: %s %s; it has only part of the data now: run this again with --copy"
                  .formatted(
                      address,
                      donor,
                      commands.get(i).getFirst(),
                      ended
                          ? said.substring(0, Math.min(said.length(), LONGEST_ERROR))
                          : "did not end within " + limit.toMinutes() + " min"));
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    } finally {
      running.forEach(Process::destroyForcibly);
    }
  }
}

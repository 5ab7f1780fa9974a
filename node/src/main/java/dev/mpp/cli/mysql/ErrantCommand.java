package dev.mpp.cli.mysql;

import dev.mpp.cli.client.Cli;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.node.mysql.Lacking;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.admin.BinlogReader;
import dev.mpp.node.mysql.admin.BinlogRows;
import dev.mpp.node.mysql.admin.Comparing;
import dev.mpp.node.mysql.admin.ErrantFile;
import dev.mpp.node.mysql.admin.TakeBack;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.wiring.ConfiguredServers;
import dev.mpp.node.wiring.ConfiguredServers.Server;
import dev.mpp.node.wiring.ConfiguredServers.Unusable;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mpp errant}: what a server has and the ACTIVE one lacks. */
@Command(
    name = "errant",
    mixinStandardHelpOptions = true,
    description = {
      "Lists the transactions that a server has and the ACTIVE one does not, and where they are in"
          + " its binary log. With --out their statements are written to a file.",
      "It compares the two servers now, over SQL, with MPP's own account; it changes nothing and"
          + " needs no running MPP. MPP's account may not read binary"
          + " logs: to see more than the GTIDs give one with --admin that may, root for example"
          + " (it needs, MariaDB: BINLOG MONITOR; MySQL: REPLICATION SLAVE).",
    },
    footer = {
      "",
      "The ACTIVE server is the one that is writable. The file has the statements as the binary log"
          + " keeps them. It may hold"
          + " data and passwords: only you can read it (mode 0600), and no existing file is"
          + " overwritten. With --admin it has the rows before and after as well.",
      "",
      "Examples:",
      "  mpp errant 10.1.0.1:3306",
      "  mpp errant 10.1.0.1:3306 --out errant.sql --admin root",
      "  mpp errant 10.1.0.1:3306 --out errant.sql --admin root --admin-password-file /root/.root",
      "",
      "Exit status: 0 there are none, 1 there are, or they could not be read, 2 wrong usage, 3 a"
          + " server cannot be reached.",
    })
public final class ErrantCommand implements Callable<Integer> {
  private final Cli cli;

  @Parameters(paramLabel = "SERVER", description = "HOST:PORT as in mpp.yml.")
  private String node = "";

  @Option(names = "--out", paramLabel = "FILE", description = "Write them to this new file.")
  private @Nullable Path out;

  @Mixin private ConfiguredServers servers = new ConfiguredServers();
  @Mixin private Administrator administrator = new Administrator();

  public ErrantCommand(Cli cli) {
    this.cli = cli;
  }

  @Override
  public Integer call() {
    try {
      return list(servers.one(node, cli.terminal().err()));
    } catch (Unusable e) {
      cli.terminal().err().println("mpp errant: " + e.getMessage());
      return CliFailure.USAGE;
    }
  }

  private int list(Server server) {
    PrintWriter err = cli.terminal().err();
    try {
      Credentials account =
          administrator.given()
              ? administrator.credentials("root", cli.terminal()).with(server.encryption())
              : server.manager();
      try (ServerSession session =
              ServerSession.open(server.address(), account, servers.timeout());
          ServerSession active = ActiveServer.find(server, servers.timeout())) {
        return list(server, session, active, account);
      }
    } catch (IOException | UncheckedIOException e) {
      err.println("mpp errant: " + e.getMessage());
      return CliFailure.UNREACHABLE;
    } finally {
      cli.terminal().out().flush();
    }
  }

  private int list(
      Server server, ServerSession session, ServerSession active, Credentials account) {
    PrintWriter err = cli.terminal().err();
    try {
      Comparing compared = Comparing.of(session, active);
      print(cli, server, active, compared);
      if (compared.lacking().isEmpty()) {
        return 0;
      }
      if (!administrator.given() && !new BinlogReader(session).allowed()) {
        err.println(
            "mpp errant: MPP's account may not read the binary log; to see their statements: "
                + command(server, Optional.ofNullable(out)));
        return CliFailure.REFUSED;
      }
      write(
          cli,
          () -> ServerSession.open(server.address(), account, servers.timeout()),
          active,
          compared,
          Optional.empty(),
          Optional.ofNullable(out));
    } catch (FileAlreadyExistsException e) {
      err.println("mpp errant: " + e.getMessage() + " exists; name another file");
    } catch (IOException | UncheckedIOException e) {
      err.println("mpp errant: " + e.getMessage());
    }
    return CliFailure.REFUSED;
  }

  /** The command that writes them to a file, as MPP's account may not. */
  static String command(Server server, Optional<Path> file) {
    return "mpp errant %s --out %s --admin root"
        .formatted(server.address(), file.map(Path::toString).orElse("errant.sql"));
  }

  static void print(Cli cli, Server server, ServerSession active, Comparing compared) {
    PrintWriter out = cli.terminal().out();
    if (compared.lacking().isEmpty()) {
      out.println(
          "%s has no transaction that ACTIVE %s lacks (%s)"
              .formatted(server.address(), active.address(), compared.has()));
      return;
    }
    out.println(
        "%s has transactions that ACTIVE %s lacks:".formatted(server.address(), active.address()));
    compared.lacking().items().forEach(r -> out.println("  " + r));
  }

  /**
   * Prints where they are, and writes them where they are wanted.
   *
   * @param sessions at the server, of an account that may read its binary log
   * @param known the first of them, where it was found before
   */
  static void write(
      Cli cli,
      TakeBack.Sessions sessions,
      ServerSession active,
      Comparing compared,
      Optional<BinlogReader.Transaction> known,
      Optional<Path> file)
      throws IOException {
    PrintWriter out = cli.terminal().out();
    AtomicReference<BinlogReader.@Nullable Transaction> first = new AtomicReference<>();
    Consumer<BinlogReader.Transaction> line =
        t -> {
          first.compareAndSet(null, t);
          out.printf(
              "  %-24s %s:%d, %d statement%s%n",
              t.gtid(),
              t.file(),
              t.position(),
              t.statements().size(),
              t.statements().size() == 1 ? "" : "s");
        };
    Lacking lacking = compared.lacking();
    TakeBack.Step<Optional<String>> writing =
        session -> {
          BinlogReader reader = new BinlogReader(session);
          if (file.isEmpty()) {
            return reader.read(lacking, known, line);
          }
          // Outside of the cleaning up: a file that was there before is not touched.
          ErrantFile target =
              ErrantFile.create(file.get(), session.address(), active.address(), lacking);
          Optional<String> begins;
          boolean whole = false;
          try (target) {
            begins = reader.read(lacking, known, line.andThen(target::write));
            target.incomplete(begins);
            BinlogReader.Transaction from = first.get();
            if (from != null) {
              BinlogRows rows = null;
              try {
                rows = TakeBack.at(sessions, dump -> BinlogRows.read(dump, lacking, from));
              } catch (IOException e) {
                out.println("without the rows before and after: " + e.getMessage());
              }
              if (rows != null) {
                target.append(rows, session.connection());
              }
            }
            whole = true;
          } finally {
            if (!whole) {
              Files.deleteIfExists(file.get());
            }
          }
          out.printf("%d written to %s%n", target.written(), file.get());
          return begins;
        };
    TakeBack.at(sessions, writing)
        .ifPresent(
            b ->
                out.println(
                    "the binary log begins with "
                        + b
                        + ": what is older was purged and is not listed"));
  }
}

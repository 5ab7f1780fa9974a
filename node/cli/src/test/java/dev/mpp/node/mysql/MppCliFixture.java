package dev.mpp.node.mysql;

import static java.util.stream.Collectors.joining;

import dev.mpp.cli.CliResult;
import dev.mpp.cli.CliRunner;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Runs the CLI with a generated configuration that has one server at each of two sites. */
public final class MppCliFixture {
  /**
   * Service settings for managed replication with the account that every prepared test server has.
   */
  static final String MANAGED_REPLICATION =
      "replication: managed\n    replication-account: {user: repl, password-file: repl, tls: false}";

  private final Path dir;
  private final Path config;

  public MppCliFixture(Path dir, ServerProcess first, ServerProcess second) throws Exception {
    this(dir, "", first.address(), second.address());
    first.awaitDeadMan();
    second.awaitDeadMan();
  }

  /**
   * Writes the configuration and password files.
   *
   * @param serviceYaml additional service settings, or an empty string
   * @param localReplicas further servers at the first server's site
   */
  public MppCliFixture(
      Path dir,
      String serviceYaml,
      ServerAddress first,
      ServerAddress second,
      ServerAddress... localReplicas)
      throws IOException {
    this.dir = dir;
    this.config = dir.resolve("mpp.yml");
    Files.writeString(dir.resolve("password"), ServerProcess.MANAGER.password().get() + "\n");
    Files.writeString(dir.resolve("root"), "\n");
    Files.createDirectories(dir.resolve("data/a"));
    Files.writeString(dir.resolve("repl"), "repl\n");
    ServerProcess.trustServers(dir, List.of(first, second));
    ServerProcess.trustServers(dir, List.of(localReplicas));
    String pool = first + Stream.of(localReplicas).map(a -> ";secondary:" + a).collect(joining());
    Files.writeString(
        config,
        """
        deployment: test
        site: a
        sites: [{name: a, address: 127.0.1.1}, {name: b, address: 127.0.2.1}, {name: w, address: 127.0.3.1, witness: true}]
        services:
          - name: mysql.eraser.test
            mysql: {user: mpp, password-file: password}
            %s
            sites:
              - {site: a, addresses: [127.0.1.1], pool: "name:pool_a;primary:%s"}
              - {site: b, addresses: [127.0.2.1], pool: "name:pool_b;primary:%s"}
        checkpoints:
          - {site: a, probes: ["external:http:127.0.9.1:18081"]}
          - {site: b, probes: ["external:http:127.0.9.1:18081"]}
        """
            .formatted(serviceYaml, pool, second));
  }

  public CliResult run(String... args) {
    return runWithInput("", args);
  }

  public CliResult runWithInput(String input, String... args) {
    return runWithInput(input, new StringWriter(), args);
  }

  /**
   * Runs a command with the given standard input.
   *
   * @param out receives the output while the command runs
   */
  public CliResult runWithInput(String input, StringWriter out, String... args) {
    CliRunner shell = CliRunner.of(args).withInput(input);
    return shell.run(out, new StringWriter(), "--config %s", config);
  }

  /** Runs a command with the database's root account, whose password is empty. */
  public CliResult runAsRoot(String... args) {
    return run(
        appendArgs(args, "--admin", "root", "--admin-password-file", file("root").toString()));
  }

  /** Runs {@code mpp mysql prepare --verbose} as root. */
  CliResult prepare(ServerProcess server, String... options) {
    return runAsRoot(
        appendArgs(new String[] {"mysql", "prepare", "--verbose", server.name()}, options));
  }

  /** Runs {@code mpp mysql check} as root. */
  CliResult check(ServerProcess server, String... options) {
    return runAsRoot(appendArgs(new String[] {"mysql", "check", server.name()}, options));
  }

  static String[] appendArgs(String[] args, String... extraArgs) {
    return Stream.concat(Stream.of(args), Stream.of(extraArgs)).toArray(String[]::new);
  }

  public Path file(String name) {
    return dir.resolve(name);
  }
}

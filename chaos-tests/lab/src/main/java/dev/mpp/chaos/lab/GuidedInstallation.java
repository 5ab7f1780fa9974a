package dev.mpp.chaos.lab;

import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabNode;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.chaos.process.Waits;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Brings a lab's ordinary servers under MPP with the commands of docs/getting-started/install.md.
 * The service definition and the server settings come from the bundles of {@code mpp init}, and
 * MPP's accounts from {@code mpp mysql prepare}. Sites, checkpoints and DNS describe the lab's
 * network and come from {@link LabTopology}.
 */
record GuidedInstallation(Lab lab) {
  private static final Pattern SERVICES = Pattern.compile("(?ms)^services:\\n(.*?)\\n*^\\S");

  /** Requires running servers. Leaves them restarted and read-only, and the nodes configured. */
  void run() {
    startReplication();
    String services = generateServiceDefinition();
    LabTopology configured = lab.topology().withSetting("services", services);
    lab.sites().forEach(site -> lab.node(site).configure(configured.renderConfig(site)));
    prepareServers();
    Lab.inParallel(
        lab.dataSites(),
        site -> {
          lab.servers(site)
              .forEach(server -> server.running().orElseThrow().stop(Duration.ofMinutes(2)));
          lab.start(ProcessKind.MYSQL, site);
        });
  }

  /**
   * The guide starts from a primary with replicas, whose account exists for database hosts only.
   */
  private void startReplication() {
    DatabaseServer primary = lab.servers().getFirst();
    StringBuilder setup =
        new StringBuilder(
            "CREATE TABLE demo.probe (server VARCHAR(64) PRIMARY KEY, n BIGINT NOT NULL);\nDROP USER repl@'%';\n");
    for (DatabaseServer server : lab.servers()) {
      setup.append(
          "CREATE USER repl@'%s' IDENTIFIED BY '%s';\nGRANT REPLICATION SLAVE ON *.* TO repl@'%1$s';\n"
              .formatted(server.address(), server.secret("repl")));
    }
    lab.servers().forEach(server -> server.runWithoutBinlog(setup.toString()));
    List<DatabaseServer> replicas = lab.servers().stream().skip(1).toList();
    for (DatabaseServer replica : replicas) {
      replica.configureSource(primary.address());
      replica.run(replica.flavor().translate("SET GLOBAL read_only = 1;\nSTART SLAVE;\n"));
    }
    String connected =
        "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE COMMAND LIKE 'Binlog Dump%'";
    if (!Waits.await(
        Duration.ofMinutes(1),
        Trial.POLL_INTERVAL,
        () -> primary.queryReturns(connected, Integer.toString(replicas.size())))) {
      throw new LabException(
          "the replicas did not connect to " + primary.address(),
          "see the logs in " + lab.folder());
    }
  }

  /**
   * Runs {@code mpp init} and returns the service YAML that it generated, completed with the lab's
   * password files and timings.
   */
  private String generateServiceDefinition() {
    LabTopology production = lab.topology();
    LabDirectory.deleteRecursively(bundles());
    List<String> command =
        new ArrayList<>(
            List.of(
                "init",
                "--from=" + endpoint(lab.servers().getFirst()),
                "--service=" + production.service(),
                "--mpp-password-file=" + lab.folder().resolve("secrets/mpp"),
                "--replication-password-file=" + lab.folder().resolve("secrets/repl"),
                "--accept-new",
                "--no-checkpoints",
                "--no-tls",
                "--out=" + bundles()));
    if (!production.hasAutomaticRejoin()) {
      command.add("--no-auto-rejoin"); // The cases examine the errant transactions themselves.
    }
    if (lab.dataSites().size() == 2) {
      command.add("--pair"); // The lab's topology supplies the witness, if there is one.
    }
    lab.dataSites()
        .forEach(
            site ->
                command.add(
                    "--site=" + site + "=" + String.join(",", production.serverAddresses(site))));
    String output = runAsAdministrator(command);
    Path draft = bundles().resolve("hosts/" + lab.dataSites().getFirst() + "/mpp.yml");
    Matcher services = SERVICES.matcher(Files.exists(draft) ? UncheckedIo.read(draft) : "");
    if (!services.find()) {
      throw new LabException("mpp init wrote no service", output);
    }
    return services
            .group(1)
            // Chaos cases start from a managed service.
            .replaceFirst(" +observe: true.*\\n", "")
            .replace("secrets/mpp", "../secrets/mpp, known-servers: ../known-servers")
            .replace("secrets/replication", "../secrets/repl")
            .replace("secrets/rejoin", draft.resolveSibling("secrets/rejoin").toString())
        + "\n    poll: "
        + LabTopology.POLL
        + "\n    hold-down: "
        + production.settings().getOrDefault("hold-down", "5s")
        + "\n    lag-limit: "
        + production.settings().getOrDefault("lag-limit", "30s");
  }

  private void prepareServers() {
    String output =
        runAsAdministrator(
            List.of("mysql", "prepare", "--all", "--config=" + firstNode().configFile()));
    for (LabSite site : lab.dataSites()) {
      for (DatabaseServer server : lab.servers(site)) {
        if (!output.contains(endpoint(server) + " is ready")
            && !output.contains(endpoint(server) + " is not ready")) {
          throw new LabException("mpp mysql prepare failed on " + server.address(), output);
        }
        Path fragments =
            bundles().resolve("hosts/" + site + "/mysql/" + endpoint(server).replace(':', '_'));
        server.appendOptions(
            UncheckedIo.read(fragments.resolve("zz-mpp.cnf")),
            UncheckedIo.read(fragments.resolve("zz-mpp-after-adoption.cnf")));
      }
    }
  }

  private Path bundles() {
    return lab.folder().resolve("bundles");
  }

  /**
   * Runs an {@code mpp} command with the database root account and returns its output. The exit
   * status is ignored, because the setup commands exit with 1 while settings remain to be changed.
   */
  private String runAsAdministrator(List<String> command) {
    lab.console().log("mpp " + String.join(" ", command));
    Stream<String> login =
        Stream.of("--admin=root", "--admin-password-file=" + lab.folder().resolve("secrets/root"));
    return firstNode()
        .runCli(Stream.concat(command.stream(), login).toArray(String[]::new))
        .output();
  }

  private LabNode firstNode() {
    return lab.node(lab.dataSites().getFirst());
  }

  /** Returns the server's address as {@code host:port}. */
  private String endpoint(DatabaseServer server) {
    return server.address() + ":" + lab.topology().ports().mysql();
  }
}

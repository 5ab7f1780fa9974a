package dev.mpp.chaos.bench.table;

import static dev.mpp.chaos.bench.table.BenchDeployment.ADMIN;
import static dev.mpp.chaos.bench.table.BenchDeployment.SITE1;
import static dev.mpp.chaos.bench.table.BenchDeployment.SITE2;

import dev.mpp.chaos.bench.table.Table.Baseline;
import dev.mpp.chaos.bench.table.Table.Target;
import dev.mpp.chaos.bench.table.TableCommand.Group;
import dev.mpp.chaos.bench.table.TableCommand.Size;
import dev.mpp.chaos.operations.OperationsLab;
import dev.mpp.chaos.operations.OperationsLab.Host;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabFlavor;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.chaos.process.Waits;
import dev.mpp.servers.InstalledServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Times {@code mpp rejoin --reseed} of the only standby and {@code mpp server add} of a third
 * server. The baselines copy the same data to that third server while it is outside the service.
 */
record CopyRows(TableCommand options) {
  /** The columns after the primary key, and their values for the row number {@code n}. */
  enum Schema {
    orders(
        250,
        "customer INT, total DECIMAL(12, 2), placed DATETIME, note VARCHAR(255), KEY (customer), KEY (placed)",
        "n * 7919 % 1000003, n % 99991 / 100, '2020-01-01' + INTERVAL n SECOND, CONCAT(SHA2(n, 512), SHA2(n, 256))"),
    documents(
        1_000,
        "name CHAR(32), score DOUBLE, body TEXT, digest BLOB, UNIQUE KEY (name)",
        "MD5(n), SQRT(n), REPEAT(CONCAT(SHA1(n), ' it''s '), 19), UNHEX(SHA2(n, 512))");

    private final int rowBytes;
    private final String columns;
    private final String values;

    Schema(int rowBytes, String columns, String values) {
      this.rowBytes = rowBytes;
      this.columns = columns;
      this.values = values;
    }
  }

  private record Input(Size size, int megabytes, int tables) {
    String label() {
      return "%,d MB, %,d %s".formatted(megabytes, tables, tables == 1 ? "table" : "tables");
    }
  }

  private static final List<Input> INPUTS =
      List.of(
          new Input(Size.small, 100, 1),
          new Input(Size.large, 100, 1_000),
          new Input(Size.large, 1_000, 1));
  private static final Host SPARE = Host.NEW_SERVER;
  private static final int ROWS_PER_INSERT = 10_000;

  void run(Build build, InstalledServer installed) {
    List<Group> methods =
        LabFlavor.of(installed).pick(List.of(Group.logical, Group.physical), List.of(Group.clone));
    try (BenchDeployment deployment = options.createHosts(methods.getFirst().name(), build)) {
      deployment.startServers(installed, 1);
      deployment.adopt();
      startSpareServer(deployment);
      for (Input input : INPUTS.stream().filter(i -> options.includes(i.size)).toList()) {
        generate(deployment, input);
        methods.stream().filter(options::includes).forEach(m -> measure(deployment, m, input));
      }
    }
  }

  /** Step 1 of "Add a database server" in docs/how-to/servers.md. */
  private static void startSpareServer(BenchDeployment deployment) {
    for (Path fragment : LabDirectory.files(deployment.lab.file(SITE1, "database0/conf.d"))) {
      LabDirectory.write(
          deployment.lab.file(SPARE, "database0/conf.d/" + fragment.getFileName()),
          UncheckedIo.read(fragment).replaceAll(".*rpl_semi_sync_(slave|replica)_enabled.*", ""));
    }
    deployment.server(SPARE).start();
  }

  private void generate(BenchDeployment deployment, Input input) {
    Schema schema = options.schema;
    StringBuilder sql =
        new StringBuilder(
            """
            DROP DATABASE IF EXISTS bench;
            CREATE DATABASE bench;
            USE bench;
            CREATE TABLE numbers (i BIGINT PRIMARY KEY);
            INSERT INTO numbers VALUES (0);
            """);
    for (int count = 1; count < ROWS_PER_INSERT; count *= 2) {
      sql.append("INSERT INTO numbers SELECT i + %d FROM numbers;\n".formatted(count));
    }
    int rows = input.megabytes * 1_000_000 / schema.rowBytes / input.tables;
    for (int table = 0; table < input.tables; table++) {
      sql.append(
          "CREATE TABLE t%d (id BIGINT PRIMARY KEY, %s);\n".formatted(table, schema.columns));
      for (int first = 0; first < rows; first += ROWS_PER_INSERT) {
        sql.append(
            "INSERT INTO t%d SELECT n, %s FROM (SELECT i + %d AS n FROM numbers WHERE i < %d) AS s;\n"
                .formatted(table, schema.values, first, Math.min(ROWS_PER_INSERT, rows - first)));
      }
    }
    DatabaseServer active = deployment.server(SITE1);
    active.run(sql + "DROP TABLE numbers;");
    LabFlavor flavor = active.flavor();
    String wait = flavor.waitForPositionSql(active.queryValue(flavor.positionSql()).orElseThrow());
    OperationsLab.await(
        "the standby has the data", () -> deployment.server(SITE2).queryReturns(wait, "0"));
    deployment.awaitStandby(SITE2);
  }

  private void measure(BenchDeployment deployment, Group method, Input input) {
    Baseline baseline = measureBareTool(deployment, method);
    if (method == Group.logical) {
      double seconds = measureMydumper(deployment);
      options.table.print(
          "mydumper and myloader, for comparison",
          input.label(),
          seconds,
          "s",
          Optional.of(baseline),
          Target.NONE);
    }
    copy(deployment, method, input, baseline, SITE2, "rejoin", "--reseed --yes");
    deployment.awaitStandby(SITE2);
    String secondary = "\n          secondary: [10.1.0.2]";
    deployment.editConfig(text -> text.replaceFirst("primary: \"?10.1.0.1:.*", "$0" + secondary));
    copy(deployment, method, input, baseline, SPARE, "server add", "--overwrite");
    deployment.awaitOk();
    deployment.editConfig(text -> text.replace(secondary, ""));
    deployment.run("mpp server remove 10.1.0.2:3306 --reason benchmark" + ADMIN, 0);
    deployment.awaitOk();
  }

  private void copy(
      BenchDeployment deployment,
      Group method,
      Input input,
      Baseline baseline,
      Host host,
      String verb,
      String flags) {
    DatabaseServer recipient = deployment.server(host);
    Path startRequest = deployment.folder.resolve("start-request");
    String command = "mpp %s %s:3306 %s%s".formatted(verb, host.address, flags, ADMIN);
    if (method == Group.physical) {
      command += seedOption(deployment, recipient, startRequest);
    }
    Runnable supervisor =
        () -> {
          if (recipient.running().isEmpty()
              && (method == Group.clone
                  || UncheckedIo.get(() -> Files.deleteIfExists(startRequest)))) {
            recipient.start();
          }
        };
    long[] before = readCpuTicks();
    double seconds = deployment.run(SITE1, command, 0, supervisor);
    long[] after = readCpuTicks();
    long busyPercent = 100 * (after[0] - before[0]) / (after[1] - before[1]);
    String count = "SELECT COUNT(*) FROM bench.t" + (input.tables - 1);
    if (!recipient.queryReturns(count, deployment.server(SITE1).queryValue(count).orElseThrow())) {
      throw new LabException("the copy on " + host.address + " is incomplete");
    }
    Target target =
        method == Group.logical
            ? new Target(
                "Half the time, or cores 90%% busy (%d%%)".formatted(busyPercent),
                seconds <= baseline.value() / 2 || busyPercent >= 90)
            : new Target("At most 15 s more", seconds <= baseline.value() + 15);
    options.table.print(
        "`%s`, %s".formatted(verb, method),
        input.label(),
        seconds,
        "s",
        Optional.of(baseline),
        target);
  }

  /** Returns the machine's busy and total CPU time. Waiting for the disk is not busy. */
  private static long[] readCpuTicks() {
    String line = UncheckedIo.read(Path.of("/proc/stat")).lines().findFirst().orElseThrow();
    long[] ticks =
        Arrays.stream(line.split(" +")).skip(1).limit(8).mapToLong(Long::parseLong).toArray();
    long total = Arrays.stream(ticks).sum();
    return new long[] {total - ticks[3] - ticks[4], total};
  }

  /** Each SSH connection starts its own sshd in inetd mode, so no port is opened. */
  private static String seedOption(
      BenchDeployment deployment, DatabaseServer recipient, Path startRequest) {
    deployment.runScript(
        SITE1,
        """
        mkdir -p /run/sshd
        [[ -e key ]] || ssh-keygen -q -t ed25519 -N '' -f key
        echo "* $(<key.pub)" >known_hosts
        cat >ssh-config <<END
        IdentityFile $PWD/key
        UserKnownHostsFile $PWD/known_hosts
        ProxyCommand /usr/sbin/sshd -i -f /dev/null -h $PWD/key -o AuthorizedKeysFile=$PWD/key.pub -o StrictModes=no
        END
        """);
    return (" --seed-command \"%s/bin/mpp-seed-ssh --ssh-config %s --start 'touch %s'"
            + " --stop 'kill %d; while kill -0 %4$d; do sleep 0.1; done'\"")
        .formatted(
            deployment.build.root(),
            deployment.lab.file(SITE1, "ssh-config"),
            startRequest,
            recipient.running().orElseThrow().pid());
  }

  private static Baseline measureBareTool(BenchDeployment deployment, Group method) {
    DatabaseServer spare = deployment.server(SPARE);
    spare.runWithoutBinlog("DROP DATABASE IF EXISTS bench;");
    Path target = deployment.lab.file(SITE1, "copy");
    long startNanos = System.nanoTime();
    if (method == Group.logical) {
      deployment.runScript(
          SITE1,
          "mariadb-dump --no-defaults -h 10.1.0.1 -u root --ssl --single-transaction --databases bench"
              + " | mariadb --no-defaults -h 10.1.0.2 -u root --ssl --init-command='SET sql_log_bin = 0'");
    } else if (method == Group.physical) {
      deployment.runScript(
          SITE1,
          """
          mkdir copy
          mariadb-backup --no-defaults --backup --stream=xbstream --parallel=4 --target-dir=copy \
            --host=10.1.0.1 --user=root --log-copy-interval=50 | mbstream -x -C copy
          mariadb-backup --no-defaults --prepare --target-dir=copy
          """);
    } else {
      spare.runWithoutBinlog(
          """
          SET GLOBAL clone_valid_donor_list = '10.1.0.1:3306';
          CLONE INSTANCE FROM root@'10.1.0.1':3306 IDENTIFIED BY '%s' DATA DIRECTORY '%s' REQUIRE SSL;
          """
              .formatted(spare.secret("root"), target));
    }
    double seconds = Waits.secondsSince(startNanos);
    LabDirectory.deleteRecursively(target);
    return new Baseline(
        method == Group.logical ? "Pipe" : spare.flavor().pick("mariadb-backup", "CLONE"), seconds);
  }

  private static double measureMydumper(BenchDeployment deployment) {
    TableCommand.requireProgram("mydumper");
    deployment.server(SPARE).runWithoutBinlog("DROP DATABASE bench;");
    // Without --no-locks, mydumper would block MPP's heartbeat. Nothing else writes.
    double seconds =
        deployment.timeScript(
            SITE1,
            """
            mydumper -h 10.1.0.1 -u root -B bench --rows 100000 --no-locks -o dump
            myloader -h 10.1.0.2 -u root -d dump
            """);
    LabDirectory.deleteRecursively(deployment.lab.file(SITE1, "dump"));
    return seconds;
  }
}

package dev.mpp.node;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertStartsWith;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mpp.TestProcesses;
import dev.mpp.cli.CliRunner;
import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.MySqlProcess;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** Tests the output and the exit status of {@code mpp compare}, for a service with a real node. */
final class CompareCommandIT extends LoopbackSitesTestBase {
  private Path config;

  @Test
  void comparesMariaDbStandby() throws Exception {
    assertCompares(
        register(MariaDbProcess.start(65, "--ssl")), register(MariaDbProcess.start(66, "--ssl")));
  }

  @Test
  void comparesMySqlStandby() throws Exception {
    assertCompares(register(MySqlProcess.start(65)), register(MySqlProcess.start(66)));
  }

  private void assertCompares(ServerProcess first, ServerProcess second) throws Exception {
    startService(first, second);
    ServerProcess active = isWritable(first) ? first : second;
    ServerProcess standby = active == first ? second : first;
    active.execute(
        "CREATE TABLE app.users (mail VARCHAR(40) PRIMARY KEY, city VARCHAR(9));"
            + " INSERT INTO app.users VALUES ('ann@example.org', 'Oslo')");
    assertContains(compare("", 0), "SAME");

    active.execute("CREATE TABLE app.cache (id INT PRIMARY KEY) ENGINE = MEMORY");
    assertContains(compare("", 4), "NOT COMPARED  `app`.`cache`", "INCOMPLETE");
    compare("--exclude app.ca*", 0);

    standby.executeLocally("UPDATE app.users SET city = 'Rome'");
    Path keys = dir.resolve("keys.sql");
    compare("--table `app`.`users`", 1);
    String output = compare("--keys " + keys, 1);
    System.out.println(output);
    assertContains(output, "DIFFERENT     `app`.`users`: 1 changed row (`city`)");
    assertFalse(output.contains("ann@") || output.contains("Rome"), output);
    assertEquals(
        "SELECT * FROM `app`.`users` WHERE `mail` = 'ann@example.org'; -- changed on "
            + standby.address(),
        Files.readAllLines(keys).getLast());
    assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(keys)));
    JsonNode json =
        new ObjectMapper()
            .readTree(compare("--json --table app.users --server " + standby.address(), 1));
    assertEquals("DIFFERENT", json.path("result").asText());
    assertEquals(1, json.at("/standbys/0/tables/0/changedRows").asInt());

    assertContains(compare("--keys " + keys, 2), "exists");
    assertContains(compare("--exclude *", 2), "leaves no table");
    assertContains(compare("--table users", 2), "selects no table");
    assertContains(compare("--server " + active.address(), 2), "is the ACTIVE server");
    awaitOk();

    standby.kill();
    assertContains(compare("", 4), "NOT COMPARED  all tables: " + standby.address());
    active.kill();
    assertContains(compare("", 3), "no server of db.example.com is writable");
  }

  private String compare(String options, int exitStatus) {
    var result =
        cliAt("a")
            .run(
                ("compare --admin root --admin-password-file %s --config %s " + options).strip(),
                dir.resolve("root"),
                config)
            .assertExit(exitStatus);
    return result.out() + (exitStatus == 2 || exitStatus == 3 ? result.err() : "");
  }

  private void awaitOk() {
    Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(() -> assertStartsWith(cliAt("a").run("status").out(), "OK"));
  }

  private void startService(ServerProcess first, ServerProcess second) throws Exception {
    ServerProcess.trustServers(dir, List.of(first.address(), second.address()));
    TestProcesses.writeSecret(dir.resolve("root"), "\n");
    String service =
        """
        site: a
        services:
          - name: db.example.com
            readiness: {ignore: [ENGINE]}
            poll: {interval: 500ms, timeout: 4s}
            mysql: {user: mpp, password-file: secret}
            replication-account: {user: repl, password-file: repl}
            sites:
              - {site: a, addresses: servers, pool: "name:p;primary:%s;secondary:%s"}
        """
            .formatted(first.address(), second.address());
    config =
        writeConfig(commonYaml("solo") + "sites:\n" + siteYaml("a", "127.0.0.1", "") + service);
    CliRunner.of()
        .run(
            "mysql prepare --all --admin root --admin-password-file %s --config %s",
            dir.resolve("root"), config)
        .assertExit(0);
    resources.addFirst(
        startInProcess(config, Optional.of("a"), new SuspendablePolls()::open, violations::add));
    awaitOk();
  }
}

package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mpp.cli.CliResult;
import dev.mpp.node.mysql.WriteLoad;
import dev.mpp.node.mysql.server.MySqlServers;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.SimpleResolver;
import org.xbill.DNS.Type;

/**
 * Takes two real servers, two sites and a witness through adoption, a switchover and a crash, and
 * checks each outcome on the servers, in DNS and with the CLI.
 *
 * <p>The test needs no root privileges and asserts no times. Its timings are long, so that a busy
 * machine causes no fence.
 */
abstract class SmokeContract extends LoopbackSitesTestBase {
  private static final Duration TIMEOUT = Duration.ofMinutes(4);
  private static final String SERVICE = "db.smoke.test";

  /** A site with one server. DNS answers with {@code address} while the site is ACTIVE. */
  private record Site(String name, String address, ServerProcess server) {}

  private final List<Site> sites = new CopyOnWriteArrayList<>();

  /** Starts a prepared, read-only server that accepts TLS connections. */
  abstract ServerProcess startServer(int id) throws Exception;

  @Test
  void adoptsSwitchesOverAndFailsOverWithoutLosingCommits() throws Exception {
    Site a = addSite("a", 1);
    Site b = addSite("b", 2);
    a.server().execute("SET GLOBAL read_only = 0");
    b.server().configureSource(a.server());
    b.server().executeInDialect("START SLAVE");

    WriteLoad writesAtA = startWriting(a);
    startNodes();
    adopt(a);
    assertEquals(0, writesAtA.failureCount(), "writes that failed during the adoption");

    switchOver(a, b);
    writesAtA.close();
    assertEquals(Set.of(), writesAtA.missingOn(b.server()), "commits lost in the switchover");

    // Every load numbers its rows from 1, so earlier rows would hide a loss.
    b.server().execute("DELETE FROM app.t");
    WriteLoad writesAtB = startWriting(b);
    awaitSuccess("switchover " + SERVICE + " --to a --dry-run");
    b.server().kill();
    awaitActive(a);
    writesAtB.close();
    assertEquals(Set.of(), writesAtB.missingOn(a.server()), "commits lost in the failover");
    await(
        "status reports the missing standby",
        () -> mpp("status").exitCode() == 1 && mpp("status").out().contains("DEGRADED"));
  }

  private Site addSite(String name, int number) throws Exception {
    sites.add(new Site(name, "127.0." + number + ".1", register(startServer(80 + number))));
    return sites.getLast();
  }

  private WriteLoad startWriting(Site site) throws Exception {
    WriteLoad load = WriteLoad.throttled(site.server(), 1);
    resources.addFirst(load);
    return load;
  }

  private void startNodes() throws Exception {
    Path file = writeConfig(sites.getFirst(), sites.getLast());
    for (String site : List.of("a", "b", "w")) {
      resources.addFirst(
          startInProcess(file, Optional.of(site), MySqlServers::open, violations::add));
    }
  }

  private Path writeConfig(Site a, Site b) throws IOException {
    ServerProcess.trustServers(dir, List.of(a.server().address(), b.server().address()));
    return writeConfig(
        """
        deployment: smoke
        lease: {profile: wan, duration: 40s, fence-budget: 10s}
        dead-man: {timeout: 15s}
        profiles: {quick: {port: %d, timeout: 10s, interval: 10s}}
        """
                .formatted(externalCheckpointPort())
            + "sites:\n"
            + siteYaml("a", a.address(), "")
            + siteYaml("b", b.address(), "")
            + siteYaml("w", "127.0.3.1", ", witness: true")
            + """
            services:
              - name: %s
                observe: true
                poll: {interval: 1s, timeout: 10s}
                switchover-pause: 20s
                hold-down: 2s
                address-probe: {interval: 0ms}
                mysql: {user: mpp, password-file: secret}
                replication-account: {user: repl, password-file: repl}
                sites:
                  - {site: a, addresses: [%s], pool: "name:pa;primary:%s"}
                  - {site: b, addresses: [%s], pool: "name:pb;primary:%s"}
            dns:
              zone: smoke.test
              name-servers: [{name: ns.smoke.test, address: %2$s}]
            """
                .formatted(
                    SERVICE, a.address(), a.server().address(), b.address(), b.server().address())
            + checkpointsYaml("a", "b"));
  }

  private void adopt(Site primary) throws Exception {
    awaitSuccess("service manage --dry-run");
    mpp("status").assertOutContains("OBSERVING");
    mpp("service manage " + SERVICE + " --reason test").assertExit(0);
    awaitActive(primary);
    awaitSuccess("status");
  }

  private void switchOver(Site from, Site to) throws Exception {
    String command = "switchover " + SERVICE + " --to " + to.name();
    awaitSuccess(command + " --dry-run");
    mpp(command + " --reason test").assertExit(0);
    awaitActive(to);
    await(
        from.name() + " replicates from " + to.name(),
        () -> from.server().runningSource().equals(to.server().address().toString()));
    awaitSuccess("status");
  }

  private void awaitActive(Site active) throws Exception {
    await(active.name() + " is writable", () -> isWritable(active.server()));
    for (Site site : sites) {
      await(
          "the name server of " + site.name() + " answers " + active.address(),
          () -> resolveService(site).equals(List.of(active.address())));
    }
    await(
        "status names " + active.name(),
        () -> mpp("status --all").out().contains("ACTIVE at " + active.name() + ", serving"));
  }

  private List<String> resolveService(Site nameServer) throws IOException {
    SimpleResolver resolver = new SimpleResolver(nameServer.address());
    resolver.setPort(dnsPorts.get(nameServer.name()));
    resolver.setTimeout(Duration.ofSeconds(30));
    Record question = Record.newRecord(Name.fromString(SERVICE + "."), Type.A, DClass.IN);
    return resolver.send(Message.newQuery(question)).getSection(Section.ANSWER).stream()
        .map(Record::rdataToString)
        .toList();
  }

  private CliResult mpp(String line) {
    return cliAt("a").run("--timeout 60 " + line);
  }

  private void awaitSuccess(String line) throws Exception {
    await("mpp " + line + " succeeds", () -> mpp(line).exitCode() == 0);
  }

  /** Waits for the condition, and fails at once if both servers are writable in the meantime. */
  private void await(String description, Callable<Boolean> condition) throws Exception {
    ServerProcess first = sites.getFirst().server();
    ServerProcess second = sites.getLast().server();
    try {
      awaitCondition(
          TIMEOUT,
          description,
          () -> {
            // The repeated query tells an overlap from a role change between two queries.
            assertFalse(
                isWritable(first) && isWritable(second) && isWritable(first), "split brain");
            return condition.call();
          });
    } catch (AssertionError e) {
      throw new AssertionError(description + "\n" + mpp("status --all").combinedOutput(), e);
    }
  }
}

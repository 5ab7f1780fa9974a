package dev.mpp.node;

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
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.SimpleResolver;
import org.xbill.DNS.Type;

/**
 * Base class for tests with two real servers, two sites and a witness, which start in observe mode.
 *
 * <p>The tests need no root privileges and assert no times. The timings are long, so that a busy
 * machine causes no fence.
 */
abstract class AdoptedServiceTestBase extends LoopbackSitesTestBase {
  static final Duration TIMEOUT = Duration.ofMinutes(4);
  static final String SERVICE = "db.smoke.test";

  /** A site with one server. DNS answers with {@code address} while the site is ACTIVE. */
  record Site(String name, String address, ServerProcess server) {}

  private final List<Site> sites = new CopyOnWriteArrayList<>();

  final Site addSite(String name, ServerProcess server) {
    sites.add(new Site(name, "127.0." + (sites.size() + 1) + ".1", register(server)));
    return sites.getLast();
  }

  final WriteLoad startWriting(Site site) throws Exception {
    WriteLoad load = WriteLoad.throttled(site.server(), 1);
    resources.addFirst(load);
    return load;
  }

  /**
   * Starts the nodes of both sites and the witness, and returns their configuration file.
   *
   * @param serviceKey one further line of the service's YAML, or an empty string
   */
  final Path startNodes(String serviceKey, MySqlServers.Factory servers) throws Exception {
    Path file = writeConfig(sites.getFirst(), sites.getLast(), serviceKey);
    for (String site : List.of("a", "b", "w")) {
      resources.addFirst(startInProcess(file, Optional.of(site), servers, violations::add));
    }
    return file;
  }

  private Path writeConfig(Site a, Site b, String serviceKey) throws IOException {
    ServerProcess.trustServers(dir, List.of(a.server().address(), b.server().address()));
    return writeConfig(
        """
        deployment: smoke
        site: b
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
                poll: {timeout: 10s}
                switchover-pause: 20s
                hold-down: 2s
                address-probe: {interval: 0ms}
                mysql: {user: mpp, password-file: secret}
                replication-account: {user: repl, password-file: repl}
                %6$s
                sites:
                  - {site: a, addresses: [%s], pool: "name:pa;primary:%s"}
                  - {site: b, addresses: [%s], pool: "name:pb;primary:%s"}
            dns:
              zone: smoke.test
              name-servers: [{name: ns.smoke.test, address: %2$s}]
            """
                .formatted(
                    SERVICE,
                    a.address(),
                    a.server().address(),
                    b.address(),
                    b.server().address(),
                    serviceKey)
            + checkpointsYaml("a", "b"));
  }

  final void adopt(Site primary) throws Exception {
    awaitSuccess("service manage --dry-run");
    mpp("status").assertOutContains("OBSERVING");
    mpp("service manage " + SERVICE + " --reason test").assertExit(0);
    awaitActive(primary);
    awaitSuccess("status");
  }

  final void switchOver(Site from, Site to) throws Exception {
    String command = "switchover " + SERVICE + " --to " + to.name();
    awaitSuccess(command + " --dry-run");
    mpp(command + " --reason test").assertExit(0);
    awaitActive(to);
    await(
        from.name() + " replicates from " + to.name(),
        () -> from.server().runningSource().equals(to.server().address().toString()));
    awaitSuccess("status");
  }

  final void awaitActive(Site active) throws Exception {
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

  final CliResult mpp(String line) {
    return cliAt("a").run("--timeout 60 " + line);
  }

  final void awaitSuccess(String line) throws Exception {
    await("mpp " + line + " succeeds", () -> mpp(line).exitCode() == 0);
  }

  /** Waits for the condition, and fails at once if both servers are writable in the meantime. */
  final void await(String description, Callable<Boolean> condition) throws Exception {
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

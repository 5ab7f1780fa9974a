package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.cli.Screen;
import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.Writers;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Three servers at the only site: {@code rpo: zero} without a word about it in mpp.yml. */
final class OneSiteTest extends LoopbackSites {
  private static final Duration LIMIT = Duration.ofSeconds(90);

  private final List<ServerProcess> servers = new ArrayList<>();
  private String ports = "";

  private Path file(String rpo) throws Exception {
    Path repl = Files.writeString(dir.resolve("repl"), "repl");
    Files.setPosixFilePermissions(repl, PosixFilePermissions.fromString("rw-------"));
    Object[] pool = servers.stream().map(ServerProcess::address).toArray();
    String text =
        """
        deployment: shop
        sites: [{name: a, address: 127.0.1.1, ports: %s}]
        services:
          - name: db.shop.test
            %s
            mysql: {user: mpp, password-file: secret}
            replication-account: {user: repl, password-file: repl, tls: false}
            sites: [{site: a, addresses: [192.0.2.1], pool: "name:p;%s"}]
        """
            .formatted(ports, rpo, "primary:%s;secondary:%s;secondary:%s".formatted(pool));
    return Files.writeString(dir.resolve("mpp.yml"), text);
  }

  private String mpp(String command) {
    StringWriter out = new StringWriter();
    String node = "127.0.1.1:" + ports.replaceAll(".*operator: (\\d+).*", "$1");
    Main.commandLine(Screen.of(out, out)).execute("--node", node, command);
    return out.toString().replaceAll("\\s+", " ");
  }

  private void ready(String what) throws Exception {
    within(
        LIMIT,
        what,
        () ->
            mpp("status").contains("ready to take over")
                && with("rpl_semi_sync_master_enabled", "1").size() == 1);
  }

  private void waitsForNobody() throws Exception {
    within(
        LIMIT,
        "commits wait for nobody",
        () ->
            with("rpl_semi_sync_master_enabled", "1").isEmpty()
                && with("read_only", "0").size() == 1);
  }

  private List<ServerProcess> with(String variable, String value) {
    List<ServerProcess> found = new ArrayList<>();
    for (ServerProcess server : servers) {
      try {
        if (server.isAlive() && server.ask("SELECT @@global." + variable).equals(value)) {
          found.add(server);
        }
      } catch (SQLException fenced) {
        // It is asked again.
      }
    }
    return found;
  }

  @Test
  void noConfirmedRowIsLostAndCommitsStopWaitingWithThePolicy() throws Exception {
    for (int id = 81; id <= 83; id++) {
      servers.add(MariaDbProcess.start(id));
      opened.add(servers.getLast());
    }
    ports = ports();
    Process node = node("a", file(""));
    ready("a standby is ready");
    ServerProcess first = servers.getFirst();
    assertEquals(List.of(first), with("rpl_semi_sync_master_enabled", "1"));

    try (Writers writers = new Writers(first, 4)) {
      first.kill();
      writers.close();
      within(LIMIT, "another one is opened", () -> with("read_only", "0").size() == 1);
      assertEquals(Set.of(), writers.missingOn(with("read_only", "0").getFirst()));
    }
    ready("the third one acknowledges");

    file("rpo: availability");
    mpp("reload");
    waitsForNobody();
    file("rpo: zero");
    mpp("reload");
    ready("it acknowledges again");

    node.destroy();
    node.waitFor();
    node("a", file("rpo: availability"));
    waitsForNobody();
  }
}

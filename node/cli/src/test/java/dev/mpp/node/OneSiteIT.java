package dev.mpp.node;

import static dev.mpp.TextAssertions.collapseWhitespace;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.WriteLoad;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a single site with three servers, where {@code rpo: zero} applies by default. */
@Tag("safety-deadline")
final class OneSiteIT extends LoopbackSitesTestBase {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  private final List<ServerProcess> servers = new ArrayList<>();
  private final String site = siteYaml("a", "127.0.1.1", "");

  private Path writeConfigWithRpo(String rpo) throws Exception {

    Object[] pool = servers.stream().map(ServerProcess::address).toArray();
    String text =
        """
        services:
          - name: db.shop.test
            %s
            mysql: {user: mpp, password-file: secret}
            replication-account: {user: repl, password-file: repl, tls: false}
            sites: [{site: a, addresses: [127.0.99.1], pool: "name:p;%s"}]
        """
            .formatted(rpo, "primary:%s;secondary:%s;secondary:%s".formatted(pool));
    return writeConfig("deployment: shop\nsites:\n" + site + text);
  }

  private String mpp(String command) {
    return collapseWhitespace(cliAt("a").run(command).combinedOutput());
  }

  /**
   * Matches the whole verdict, because other messages end with the same words before any server is
   * ACTIVE.
   */
  private void awaitStandbyReady(String description) throws Exception {
    awaitCondition(
        TIMEOUT,
        description,
        () ->
            mpp("status").matches(".*writable at a \\([0-9.]+\\);? [0-9., ]+ ready to take over.*")
                && serversWithVariable("rpl_semi_sync_master_enabled", "1").size() == 1);
  }

  private void awaitSemiSyncDisabled() throws Exception {
    awaitCondition(
        TIMEOUT,
        "commits do not wait for a replica",
        () ->
            serversWithVariable("rpl_semi_sync_master_enabled", "1").isEmpty()
                && serversWithVariable("read_only", "0").size() == 1);
  }

  private List<ServerProcess> serversWithVariable(String variable, String value) {
    return servers.stream()
        .filter(s -> s.isAlive() && queryReturns(s, "SELECT @@global." + variable, value))
        .toList();
  }

  @Test
  void losesNoAcknowledgedCommitAndSemiSyncFollowsRpo() throws Exception {
    for (int id = 81; id <= 83; id++) {
      servers.add(register(MariaDbProcess.start(id)));
    }
    Process node = startNodeProcess("a", writeConfigWithRpo(""));
    awaitStandbyReady("a standby is ready");
    ServerProcess first = servers.getFirst();
    assertEquals(List.of(first), serversWithVariable("rpl_semi_sync_master_enabled", "1"));

    try (WriteLoad writers = new WriteLoad(first, 4)) {
      first.kill();
      writers.close();
      awaitCondition(
          TIMEOUT,
          "another server is promoted",
          () -> serversWithVariable("read_only", "0").size() == 1);
      assertEquals(Set.of(), writers.missingOn(serversWithVariable("read_only", "0").getFirst()));
    }
    awaitStandbyReady("the third one acknowledges");

    writeConfigWithRpo("rpo: availability");
    mpp("reload");
    awaitSemiSyncDisabled();
    writeConfigWithRpo("rpo: zero");
    mpp("reload");
    awaitStandbyReady("it acknowledges again");

    node.destroy();
    assertEquals(0, node.waitFor(), "SIGTERM ends it in order");
    startNodeProcess("a", writeConfigWithRpo("rpo: availability"));
    awaitSemiSyncDisabled();
  }
}

package dev.mpp.chaos.lab;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mpp.chaos.check.Row;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.Deadline;
import dev.mpp.chaos.process.Mpp;
import dev.mpp.chaos.process.Tool;
import dev.mpp.chaos.process.Trouble;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;

/**
 * An operator after a failover: looks at the status of each site, and runs {@code mpp rejoin} for
 * the servers that it says need it. A server that only waits for its hold-down needs nobody.
 */
final class Rejoins {
  /** The account that he has at every server. */
  static final String ADMIN = "admin";

  private static final Pattern NEEDS_HIM =
      Pattern.compile("errant transactions|received and did not apply|are not those of|new copy");

  /** After which the status shows what his last command did. */
  private static final long SHOWN = 6_000_000_000L;

  /** Commands for one server, before he copies the files. */
  private static final int ATTEMPTS = 3;

  private final Lab lab;
  private final List<String> tried = new ArrayList<>();
  private final Set<String> takenBack = new HashSet<>();
  private final Set<String> copied = new HashSet<>();
  private long last;

  Rejoins(Lab lab) {
    this.lab = lab;
  }

  /**
   * Until every server follows. Then all of them must have the same rows, and none may have needed
   * a copy.
   */
  void untilAllAlike(Trial trial) {
    BooleanSupplier follow =
        () -> {
          look();
          trial.repairs = new Run.Repairs(takenBack.size(), copied.size());
          return trial.load.inStep();
        };
    boolean inStep = Deadline.await(Trial.STEP_LIMIT, Trial.LOOK, follow);
    if (!copied.isEmpty()) {
      trial.trouble(copied.size() + " of the servers needed a new copy of the data");
    }
    if (!inStep) {
      throw new Trouble("the servers did not get in step again: " + trial.load.complaint());
    }
    trial.note("in step again");
    Map<String, Set<Row>> rows = new TreeMap<>();
    lab.stage().servers().forEach(server -> rows.put(server.address(), trial.load.rows(server)));
    trial.alike = Set.copyOf(rows.values()).size() == 1;
    if (!trial.alike) {
      rows.forEach((at, has) -> trial.trouble("rows differ: " + at + " has " + has.size()));
    }
  }

  /** Looks once, and does what is to do. */
  private void look() {
    boolean again = System.nanoTime() - last > SHOWN;
    for (Site site : lab.data()) {
      List<JsonNode> shown = lab.status(site).path("local").findParents("host");
      for (DatabaseServer server : lab.servers(site)) {
        shown.stream()
            .filter(one -> one.path("host").asText().equals(server.address()))
            .map(one -> one.path("message").asText())
            .filter(NEEDS_HIM.asPredicate())
            .filter(message -> again || !tried.contains(server.address()))
            .findFirst()
            .ifPresent(message -> rejoin(site, server, message));
      }
    }
  }

  private void rejoin(Site site, DatabaseServer server, String message) {
    String address = server.address();
    lab.console().say(address + ": " + message);
    tried.add(address);
    boolean copy = message.contains("new copy") || Collections.frequency(tried, address) > ATTEMPTS;
    if (!copy) {
      Mpp node = lab.node(site);
      Tool.Answer said =
          node.order(
              "rejoin",
              address + ":" + lab.production().ports().mysql(),
              "--discard-errant",
              "--out=discarded-" + System.currentTimeMillis() + ".sql",
              "--yes",
              "--wait=20",
              "--admin=" + ADMIN,
              "--admin-password-file=" + lab.folder().resolve("secrets/root"),
              "--no-replication-tls",
              "--config=" + node.file());
      lab.console().say("mpp rejoin: exit " + said.status() + "\n" + said.text().strip().indent(9));
      if (said.text().contains("they are taken back")) {
        takenBack.add(address);
      } else if (said.text().contains("it needs a copy")) {
        copied.add(address);
        copy = said.status() != 0;
      }
    }
    if (copy) {
      copied.add(address);
      lab.copyData(site, server);
    }
    last = System.nanoTime();
  }
}

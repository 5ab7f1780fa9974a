package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.BugSelection;
import dev.mpp.chaos.sim.base.DecisionListener;
import dev.mpp.chaos.sim.base.NodeAnswers;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.settings.SiteSettings;
import dev.mpp.core.site.SiteController;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.wiring.ServiceWiring;
import dev.mpp.view.status.history.Outage;
import dev.mpp.view.status.history.OutageText;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * A simulated deployment whose nodes also run the daemon's background work and operator API. It
 * starts healthy, with site1 ACTIVE, at 03:00:00 UTC. One thread at a time may use it.
 */
final class ScenarioDeployment implements SimDaemon, DecisionListener {
  /** The interval of the daemon's notifier. */
  static final long ROUND_NANOS = 100 * SimWorld.MS;

  private static final long START_WALL_MILLIS =
      Instant.parse("2026-03-01T03:00:00Z").toEpochMilli();
  private static final long SETUP_NANOS = 12_000 * SimWorld.MS;
  private static final long SHORTEST_STALL_NANOS = 500 * SimWorld.MS;
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("HH:mm:ss.S").withZone(ZoneOffset.UTC);

  final SimWorld world;
  private final ScenarioConfig config;
  private final List<ScenarioNode> nodes = new ArrayList<>();
  private final long startNanos;
  private final StringBuilder notifications = new StringBuilder();
  private final StringBuilder writeStalls = new StringBuilder();
  private long lastCommitNanos;

  ScenarioDeployment(ScenarioConfig config) {
    this.config = config;
    world =
        new SimWorld(
            config.toDeployment(), config.toScenario(), BugSelection.NONE, null, true, this, this);
    world.faultsEnded = true;
    if (world.leaseStore instanceof SimRaftLeaseStore raft) {
      raft.losesUncommittedEntries = true;
    }
    world.uplinks.enableDetailedModel();
    startNanos = world.time.now() + SETUP_NANOS;
    for (SimSite site : world.sites) {
      nodes.add(new ScenarioNode(this, site, config.bySite().get(site.index)));
    }
    advance(SETUP_NANOS);
    takeWriteStalls();
  }

  List<ScenarioNode> nodes() {
    return nodes;
  }

  ScenarioNode node(SiteId site) {
    return nodes.get(world.index(site));
  }

  @Override
  public long wallMillis() {
    return toWallMillis(world.time.now());
  }

  private long toWallMillis(long nanos) {
    return START_WALL_MILLIS + Math.floorDiv(nanos - startNanos, SimWorld.MS);
  }

  String formatNow() {
    return formatTime(world.time.now());
  }

  private String formatTime(long nanos) {
    return TIME.format(Instant.ofEpochMilli(toWallMillis(nanos)));
  }

  /** Advances by whole rounds. */
  void advance(long durationNanos) {
    for (long passedNanos = 0; passedNanos < durationNanos; passedNanos += ROUND_NANOS) {
      world.advance(ROUND_NANOS);
      observeCommits();
      nodes.forEach(ScenarioNode::runRound);
    }
  }

  private void observeCommits() {
    world.catchUpServices();
    long nowNanos = world.time.now();
    if (world.checker.hasAcknowledgedSince(world.services.getFirst(), nowNanos - ROUND_NANOS)) {
      writeStalls.append(describeStall(formatNow()));
      lastCommitNanos = nowNanos;
    }
  }

  private String describeStall(String end) {
    long stallNanos = world.time.now() - lastCommitNanos;
    return stallNanos < SHORTEST_STALL_NANOS
        ? ""
        : String.format(
            Locale.ROOT,
            "no commit for %.1f s, from %s to %s\n",
            stallNanos / 1e9,
            formatTime(lastCommitNanos),
            end);
  }

  /** Returns the periods since the last call in which no client really saw a commit succeed. */
  String takeWriteStalls() {
    return take(writeStalls.append(describeStall("now")));
  }

  /** Returns the outages in the history of each running node, to compare with the write stalls. */
  String describeOutages() {
    StringBuilder lines = new StringBuilder();
    for (ScenarioNode node : nodes.stream().filter(ScenarioNode::isAnswering).toList()) {
      for (Outage outage :
          node.outageHistory().recentOutages().stream().flatMap(List::stream).toList()) {
        String end = TIME.format(Instant.ofEpochMilli(outage.wallMillis()));
        lines.append(
            "%s, ended %s: %s\n"
                .formatted(
                    node.site.id,
                    end,
                    OutageText.describeDuration(outage).orElse("unknown duration")));
      }
    }
    return take(lines);
  }

  void recordNotification(SiteId sender, String text) {
    notifications.append(formatNow() + " from " + sender + ": " + text + "\n");
  }

  /** Returns the notifications that the pager has received since the last call. */
  String takeNotifications() {
    return take(notifications);
  }

  private static String take(StringBuilder lines) {
    String text = lines.isEmpty() ? "none" : lines.toString();
    lines.setLength(0);
    return text;
  }

  @Override
  public SiteSettings configure(SiteSettings drawn) {
    MppConfig loaded =
        config.bySite().stream()
            .filter(each -> each.site().equals(drawn.localSite()))
            .findFirst()
            .orElseThrow();
    return ServiceWiring.siteSettings(loaded, drawn.incarnation(), drawn.version(), _ -> false);
  }

  @Override
  public SiteView completeView(SiteView view) {
    return nodes.isEmpty() ? view : node(view.site()).completeView(view);
  }

  @Override
  public void onStep(Step step) {
    if (!nodes.isEmpty()) { // The nodes boot while the world is constructed.
      nodes.get(step.site()).onStep(step);
    }
  }

  @Override
  public void onSnapshot(SiteController controller, NodeAnswers answers) {
    if (!nodes.isEmpty()) {
      node(answers.snapshot().localView().site()).onSnapshot(controller, answers.snapshot());
    }
  }
}

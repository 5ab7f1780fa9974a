package dev.mpp.chaos.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.cli.client.Cli;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.config.yaml.ConfigException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Executes the steps of one scenario file, which docs/testing.md lists. Not thread-safe. */
final class ScenarioSteps implements AutoCloseable {
  private static final Pattern WORD = Pattern.compile("\"([^\"]*)\"|(\\S+)");
  private static final long HOUR_NANOS = Duration.ofHours(1).toNanos();

  private final Path configDirectory;
  private final Deque<String> words = new ArrayDeque<>();
  private ScenarioDeployment deployment;
  private ScenarioScreens screens;
  private SimWorld world;

  ScenarioSteps(Path configDirectory) {
    this.configDirectory = configDirectory;
  }

  /** Executes one step and returns its output. Fails if the step violates a safety property. */
  String run(String line) throws IOException, ConfigException {
    WORD.matcher(line).results().forEach(m -> words.add(m.group(m.group(1) == null ? 2 : 1)));
    String step = nextWord();
    require(
        (deployment == null) == step.equals("deploy"), "the first step, and only it, is deploy");
    String output =
        switch (step) {
          case "status", "ready" -> screens.runCommand(nextNode(), prepend(step, remainingWords()));
          case "mpp" -> screens.runCommand(nextNode(), remainingWords());
          case "await" -> screens.awaitStatus(nextNode(), nextWord());
          case "watch" -> screens.watchVerdict(nextNode(), nextDurationNanos());
          case "metrics" -> screens.scrapeMetrics(nextNode(), remainingWords());
          case "notifications" -> deployment.takeNotifications();
          case "outages" -> deployment.describeOutages();
          case "write-stalls" -> deployment.takeWriteStalls();
          default -> {
            change(step);
            yield "";
          }
        };
    require(words.isEmpty(), "unexpected arguments: " + words);
    assertEquals(List.of(), world.checker.violations());
    return output;
  }

  private void change(String step) throws IOException, ConfigException {
    switch (step) {
      case "deploy" -> {
        deployment = new ScenarioDeployment(ScenarioConfig.load(configDirectory, remainingWords()));
        world = deployment.world;
        screens = new ScenarioScreens(deployment);
      }
      case "advance" -> deployment.advance(nextDurationNanos());
      case "cut-uplink", "restore-uplink" ->
          world.faults.setUplinkDown(nextSite(), step.startsWith("cut"));
      case "cut-link", "restore-link" -> {
        int first = nextSite().index;
        int second = nextSite().index;
        world.faults.changeLinks(
            () -> world.net.cutBothDirections(first, second, step.startsWith("cut")));
      }
      case "isolate", "reconnect" -> setIsolated(nextSite(), step.equals("isolate"));
      case "power-off" -> powerOff(nextSite());
      case "power-on" -> powerOn(nextSite());
      case "kill-node" -> nextSite().kill(false);
      case "freeze-node" -> nextSite().freeze();
      case "start-node" -> nextSite().boot(false, false);
      case "crash-server" -> world.faults.crash(nextServer());
      case "start-server" -> world.faults.boot(nextServer());
      case "freeze-server" -> nextServer().freeze();
      case "thaw-server" -> world.faults.thaw(nextServer());
      case "fill-disk" -> nextServer().hangDisk(HOUR_NANOS, SimServer.Stall.DISK_FULL);
      case "stall-commits" -> nextServer().hangDisk(HOUR_NANOS, SimServer.Stall.AMBIGUOUS);
      case "block-replicas", "admit-replicas" -> {
        world.catchUpServices();
        nextServer().rejectsReplicas = step.startsWith("block");
      }
      case "set-filter", "clear-filter" -> nextServer().setFilterEnabled(step.startsWith("set"));
      case "write-errant" -> nextServer().writeAfterRestart(1);
      case "pause-clients" -> findWriter().pauseClients(nextDurationNanos());
      case "refuse-rejoin" -> nextNode().rejoin.refuse(nextWord());
      case "reseed" -> nextServer().reseedFrom(findWriter());
      default -> throw new IllegalArgumentException("unknown step " + step);
    }
  }

  private void setIsolated(SimSite site, boolean isolated) {
    world.faults.changeLinks(
        () -> {
          world.net.isolate(site.index, isolated);
          world.uplinks.setUplinkDown(site.index, isolated);
        });
  }

  private void powerOff(SimSite site) {
    site.kill(true);
    for (SimServer server : world.serversAt(site)) {
      world.faults.crash(server);
      server.poweredOff = true;
    }
    world.uplinks.setPowerDown(site.index, true);
  }

  private void powerOn(SimSite site) {
    world.uplinks.setPowerDown(site.index, false);
    world.serversAt(site).forEach(world.faults::boot);
    site.boot(false, false);
  }

  private SimServer findWriter() {
    return world.services.getFirst().writer().orElseThrow();
  }

  private String nextWord() {
    require(!words.isEmpty(), "an argument is missing");
    return words.remove();
  }

  private List<String> remainingWords() {
    List<String> remaining = List.copyOf(words);
    words.clear();
    return remaining;
  }

  private static List<String> prepend(String first, List<String> others) {
    return Stream.concat(Stream.of(first), others.stream()).toList();
  }

  private long nextDurationNanos() {
    return Cli.parseDuration("the duration", nextWord(), Duration.ofDays(1)).toNanos();
  }

  private SimSite nextSite() {
    SiteId site = new SiteId(nextWord());
    require(world.members.containsKey(site), site + " is none of " + world.members.keySet());
    return world.sites[world.index(site)];
  }

  private ScenarioNode nextNode() {
    return deployment.node(nextSite().id);
  }

  /** Reads an address, or the name of a site for that site's first server. */
  private SimServer nextServer() {
    return words.isEmpty() || !words.element().contains(":")
        ? world.serversAt(nextSite()).getFirst()
        : world.server(ServerAddress.parse(nextWord()));
  }

  private static void require(boolean condition, String problem) {
    if (!condition) {
      throw new IllegalArgumentException(problem);
    }
  }

  @Override
  public void close() {
    if (screens != null) {
      screens.close();
    }
  }
}

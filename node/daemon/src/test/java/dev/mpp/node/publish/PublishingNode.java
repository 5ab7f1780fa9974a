package dev.mpp.node.publish;

import static dev.mpp.TextAssertions.assertContains;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerVersion;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.config.ConfigFixtures;
import dev.mpp.node.config.PublishConfig;
import dev.mpp.view.routing.LoadBalancerCheck.Answer;
import dev.mpp.view.routing.ReaderVerdicts;
import dev.mpp.view.routing.Routing;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * One node's publisher, configured from YAML. The test supplies its routing and its clock and runs
 * each attempt.
 */
final class PublishingNode {
  static final Duration HOLD_DURATION = Duration.ofSeconds(13);

  final PublishConfig config;
  final RoutingPublisher publisher;
  final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
  private volatile Optional<Routing> routing = Optional.empty();
  private volatile Optional<ReaderVerdicts> readers = Optional.empty();
  private volatile ServerVersion serverVersion = ServerVersion.parse("10.11.6-MariaDB");
  private volatile long nowNanos;

  /** Creates a publisher from the keys of one {@code publish} entry, in YAML flow style. */
  PublishingNode(Path directory, String site, String keys) throws Exception {
    String deadline = keys.contains("deadline:") ? "" : ", deadline: 30s";
    String entry =
        "publish: [{name: target, service: %s, %s}]\n".formatted("db.example.com", keys + deadline);
    config =
        ConfigFixtures.config(directory, ConfigFixtures.minimal() + entry).publish().getFirst();
    publisher =
        new RoutingPublisher(
            config,
            new RoutingPublisher.NodeLink(
                new SiteId(site),
                () -> routing,
                () -> readers,
                () -> Optional.of(serverVersion),
                acknowledged::add,
                () -> nowNanos,
                _ -> {}));
  }

  /** Reports writable servers, and ends any hold. */
  PublishingNode route(long epoch, long sequence, String... writers) {
    return update(
        epoch,
        sequence,
        Stream.of(writers).map(ServerAddress::parse).toList(),
        true,
        Optional.empty());
  }

  /** Sets the answers of {@code /check/ro}, each in the form {@code HOST=ANSWER}. */
  PublishingNode checkReaders(String... answers) {
    Map<ServerAddress, Answer> parsed = new LinkedHashMap<>();
    for (String answer : answers) {
      String[] parts = answer.split("=", -1);
      parsed.put(ServerAddress.parse(parts[0]), Answer.valueOf(parts[1]));
    }
    readers = Optional.of(new ReaderVerdicts(routing.orElseThrow().epoch(), parsed));
    return this;
  }

  PublishingNode withServerVersion(String version) {
    serverVersion = ServerVersion.parse(version);
    return this;
  }

  /** Runs the next check of the target's settings, and returns the warning or an empty string. */
  String recheckSettings() {
    advance(Duration.ofSeconds(10)).run();
    return publisher.settingsWarning().map(NodeWarning::message).orElse("");
  }

  PublishingNode startDrain(String id) {
    Routing current = routing.orElseThrow();
    var hold =
        new Routing.Hold(
            id, nowNanos + Duration.ofSeconds(3).toNanos(), nowNanos + HOLD_DURATION.toNanos());
    return update(current.epoch(), current.sequence(), current.servers(), true, Optional.of(hold));
  }

  /** Loses contact with the ACTIVE site, which also ends any hold. */
  PublishingNode loseContact() {
    Routing current = routing.orElseThrow();
    return update(current.epoch(), current.sequence(), current.servers(), false, Optional.empty());
  }

  private PublishingNode update(
      long epoch,
      long sequence,
      List<ServerAddress> servers,
      boolean writable,
      Optional<Routing.Hold> hold) {
    routing =
        Optional.of(
            new Routing(
                config.service(),
                epoch,
                sequence,
                Optional.empty(),
                servers,
                servers,
                writable,
                false,
                hold,
                Routing.Advice.NONE));
    publisher.onRoutingChanged();
    return this;
  }

  PublishingNode advance(Duration duration) {
    nowNanos += duration.toNanos();
    return this;
  }

  /** Runs the attempts that fall due in 100 ms on the test's clock, and returns the status line. */
  String run() {
    for (int i = 0; i < 4; i++) {
      publisher.runOnce();
      advance(Duration.ofMillis(25));
    }
    return publisher.statusLine();
  }

  /** Runs the next periodic check. */
  String recheck() {
    return advance(Duration.ofSeconds(2)).run();
  }

  void confirm() {
    assertContains(recheck(), ", confirmed ");
  }

  /**
   * Reads the target now and returns an update that is sent later, as if the network had delayed
   * it.
   */
  Callable<Boolean> prepareDelayedUpdate(long epoch, String writer) throws IOException {
    var connector = new TargetConnector(config);
    PublishTarget.State state =
        connector.call(RoutingPublisher.createTarget(config.settings(), connector)::read);
    return () ->
        connector.call(
            () ->
                state.route(
                    new RoutingMark(epoch, 1, "slow", List.of(ServerAddress.parse(writer)))));
  }
}

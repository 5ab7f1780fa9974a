package dev.mpp.chaos.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.client.WritabilityProbe;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.PosixSignal;
import dev.mpp.proto.v1.OperatorGrpc;
import dev.mpp.proto.v1.StatusRequest;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/**
 * Runs a site with two instances, a real server and a writer, plus two witnesses. The acting
 * instance is stopped, frozen and killed. The standby instance is expected to take over within two
 * seconds, with the site staying ACTIVE and the client impact described in
 * docs/how-to/nodes-and-sites.md#add-a-standby-instance.
 */
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Timeout(600)
@Tag("safety-deadline")
class InstanceFailoverIT extends LoopbackDeploymentTestBase {
  private static final String CONFIG =
      """
      deployment: twins
      site: %s
      sites:
        - {name: site1, instances: [{name: a, address: 127.0.1.2}, {name: b, address: 127.0.1.3}]}
        - {name: w1, address: 127.0.2.1, witness: true}
        - {name: w2, address: 127.0.3.1, witness: true}
      services:
        - name: db.example.com
          poll: {interval: 500ms}
          mysql: {user: mpp, password-file: ../secrets/mpp}
          sites:
            - {site: site1, addresses: [127.0.1.1], pool: "name:p;primary:127.0.1.1:%d"}
      """;

  private final Map<String, ChildProcess> instances = new HashMap<>();

  InstanceFailoverIT() {
    super(6_100);
  }

  @Test
  void standbyInstanceTakesOverAndSiteStaysActive() throws Exception {
    startDatabase(LabSite.SITE1, LabSite.SITE1);
    startNode("w1", CONFIG.formatted("w1", ports.mysql()));
    startNode("w2", CONFIG.formatted("w2", ports.mysql()));
    startInstance("a");
    startInstance("b");
    WritabilityProbe probe = startWriteProbe(LabSite.SITE1);
    await("writes are accepted", 150, probe::isAccepting);

    // A graceful stop causes no outage.
    String stopped = awaitActingInstance();
    awaitStableWrites(probe);
    long startNanos = System.nanoTime();
    PosixSignal.TERM.send(processOf(stopped).pid());
    awaitTakeover(otherInstance(stopped), startNanos, "orderly stop");
    await("it ended", 20, () -> !processOf(stopped).isAlive());
    assertWritePauseBelow("orderly stop", probe, startNanos, 1000);
    startInstance(stopped);

    // After a freeze, the standby instance takes over the dead-man lock before it expires.
    String hung = awaitActingInstance();
    awaitStableWrites(probe);
    long frozenAtNanos = System.nanoTime();
    processOf(hung).freeze();
    awaitTakeover(otherInstance(hung), frozenAtNanos, "freeze");
    awaitSecondsSince(frozenAtNanos, 8);
    processOf(hung).thaw();
    assertEquals(otherInstance(hung), awaitActingInstance());
    assertWritePauseBelow("freeze and thaw", probe, frozenAtNanos, 3000);

    // A kill causes at most a brief interruption by the dead-man switch.
    long killedAtNanos = System.nanoTime();
    processOf(otherInstance(hung)).kill();
    awaitTakeover(hung, killedAtNanos, "kill");
    assertWritePauseBelow("kill", probe, killedAtNanos, 6000);
    assertTrue(status(hung).contains(hung + " is the acting instance of site1"), status(hung));
  }

  private void startInstance(String instance) throws IOException {
    String config = CONFIG.formatted("site1", ports.mysql());
    instances.put(instance, startNode("site1" + instance, config, "--instance", instance));
  }

  private ChildProcess processOf(String instance) {
    return Objects.requireNonNull(instances.get(instance));
  }

  private static String otherInstance(String instance) {
    return instance.equals("a") ? "b" : "a";
  }

  /**
   * Waits until the standby instance is ready to take over, and returns the acting instance's name.
   */
  private String awaitActingInstance() {
    List<String> ready = new ArrayList<>();
    Predicate<String> isReady = i -> status(i).contains("; ready to take over");
    await(
        "one acts, the other is ready",
        120,
        () -> ready.addAll(Stream.of("b", "a").filter(isReady).limit(1).toList()));
    return otherInstance(ready.getFirst());
  }

  /**
   * Returns the instance's summary of both instances, or an empty string if it does not respond.
   */
  private String status(String instance) {
    String host = instance.equals("a") ? "127.0.1.2" : "127.0.1.3";
    ManagedChannel channel =
        ManagedChannelBuilder.forAddress(host, ports.operator()).usePlaintext().build();
    try {
      var operator = OperatorGrpc.newBlockingStub(channel).withDeadlineAfter(2, TimeUnit.SECONDS);
      return operator.getStatus(StatusRequest.getDefaultInstance()).getPeerInstance().getSummary();
    } catch (StatusRuntimeException e) {
      return "";
    } finally {
      channel.shutdownNow();
    }
  }

  private void awaitTakeover(String instance, long startNanos, String scenario) {
    String expectedStatus = instance + " is the acting instance";
    await(
        expectedStatus + " after the " + scenario,
        20,
        () -> status(instance).contains(expectedStatus + " of"));
    System.out.println(
        "INSTANCE "
            + scenario
            + ": "
            + expectedStatus
            + " after "
            + millisSince(startNanos)
            + " ms");
  }

  private void awaitStableWrites(WritabilityProbe probe) {
    await("writes are accepted again", 20, probe::isAccepting);
    awaitSecondsSince(System.nanoTime(), 3);
    await("writes are accepted still", 20, probe::isAccepting);
  }

  /**
   * Waits for stable writes, then prints and checks the longest write pause since {@code
   * startNanos}.
   */
  private void assertWritePauseBelow(
      String scenario, WritabilityProbe probe, long startNanos, long limitMillis) {
    awaitStableWrites(probe);
    long longestMillis = longestWritePauseMillis(probe, startNanos);
    System.out.println(
        "INSTANCE " + scenario + ": longest time without a write " + longestMillis + " ms");
    assertTrue(
        longestMillis < limitMillis,
        () -> scenario + ": " + longestMillis + " ms\n" + diagnostics());
  }

  @Override
  String diagnostics() {
    return "a: " + status("a") + "\nb: " + status("b") + "\n" + super.diagnostics();
  }
}

package dev.mpp.checkpoints;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.reachability.CheckpointProbeResult;
import dev.mpp.core.reachability.CheckpointProfile;
import dev.mpp.core.reachability.CheckpointSpec;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** Runs single probes and asserts that they respect their timeout, however the target behaves. */
final class ProbeTestSupport {
  /** For targets that stall. */
  static final Duration SHORT_TIMEOUT = Duration.ofMillis(300);

  /** For targets that answer, on a machine that may be busy. */
  static final Duration LONG_TIMEOUT = Duration.ofSeconds(10);

  /** The message of a probe that the watchdog ended after {@link #SHORT_TIMEOUT}. */
  static final String WATCHDOG_MESSAGE =
      "the probe did not finish within 300 ms, connection closed";

  private ProbeTestSupport() {}

  /**
   * Asserts that a probe ran into {@link #SHORT_TIMEOUT}. On a busy machine, the watchdog can act
   * before the probe's thread has noticed its own deadline.
   */
  static void assertTimedOut(String message) {
    assertTimedOut("no answer within 300 ms", message);
  }

  /** As {@link #assertTimedOut(String)}, for a probe whose own message matches {@code regex}. */
  static void assertTimedOut(String regex, String message) {
    assertTrue(message.matches(regex) || message.equals(WATCHDOG_MESSAGE), message);
  }

  static CheckpointSpec spec(
      Duration timeout,
      String method,
      String host,
      int port,
      UnaryOperator<CheckpointProfile> customizer) {
    CheckpointProfile profile = CheckpointProfile.DEFAULT.withTimes(timeout, Duration.ofSeconds(5));
    return CheckpointSpec.parse(
        "edge:" + method + ":" + host + ":p",
        Map.of("p", customizer.apply(port == 0 ? profile : profile.withPort(port))));
  }

  static CheckpointProbeResult runProbe(
      Duration timeout, String method, int port, UnaryOperator<CheckpointProfile> customizer)
      throws InterruptedException {
    return runProbe(
        timeout,
        ProbeFactory.platform().create(spec(timeout, method, "127.0.0.1", port, customizer)));
  }

  static CheckpointProbeResult runProbe(Duration timeout, String method, int port)
      throws InterruptedException {
    return runProbe(timeout, method, port, p -> p);
  }

  static CheckpointProbeResult runProbe(Duration timeout, Probe probe) throws InterruptedException {
    long startNanos = System.nanoTime();
    CheckpointProbeResult result = probe.run();
    Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
    // Detects a probe that ignores its timeout. The margin allows for a busy machine.
    assertTrue(elapsed.compareTo(timeout.plusSeconds(5)) < 0, "took " + elapsed + ": " + result);
    assertTrue(result.durationMicros() <= elapsed.toNanos() / 1000, result.toString());
    return result;
  }

  static CheckpointProbeResult runProbe(
      Duration timeout, String method, HostileServer.Behaviour behaviour) throws Exception {
    try (HostileServer server = new HostileServer(behaviour)) {
      return runProbe(timeout, method, server.port());
    }
  }

  /** Returns a probe factory that resolves host names with the given lookup. */
  static ProbeFactory probeFactory(HostResolver.Lookup lookup) throws NoSuchAlgorithmException {
    return new ProbeFactory(new HostResolver(lookup), SSLContext.getDefault());
  }

  /** Gets the next password, or null when there is no other. */
  @FunctionalInterface
  interface PasswordSupplier {
    @Nullable String nextPassword(Set<String> sent) throws IOException;
  }

  static Optional<ProbePasswordSource> password(
      PasswordSupplier source, Consumer<String> refusals) {
    return Optional.of(
        new ProbePasswordSource() {
          @Override
          public Optional<String> next(Set<String> sent) throws IOException {
            return Optional.ofNullable(source.nextPassword(sent));
          }

          @Override
          public void markRejected(String password) {
            refusals.accept(password);
          }
        });
  }

  static int closedTcpPort() throws IOException {
    try (ServerSocket reserved = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
      return reserved.getLocalPort();
    }
  }

  static int closedUdpPort() throws IOException {
    try (DatagramSocket reserved = new DatagramSocket(0, InetAddress.getByName("127.0.0.1"))) {
      return reserved.getLocalPort();
    }
  }
}

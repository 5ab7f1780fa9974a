package dev.mpp.checkpoints;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.reach.CheckpointSpec;
import dev.mpp.core.reach.Profile;
import dev.mpp.core.reach.Verdict;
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

/** Runs one probe and holds it to the promise: its timeout and a second, whatever the target. */
final class Asking {
  /** For targets that stall. */
  static final Duration HASTY = Duration.ofMillis(300);

  /** For targets that answer, on a machine that may be busy. */
  static final Duration PATIENT = Duration.ofSeconds(10);

  static final String SILENCE = "no answer within 300 ms";

  private Asking() {}

  static CheckpointSpec spec(
      Duration timeout, String method, String host, int port, UnaryOperator<Profile> details) {
    Profile profile = Profile.DEFAULT.withTimes(timeout, Duration.ofSeconds(5));
    return CheckpointSpec.parse(
        "edge:" + method + ":" + host + ":p",
        Map.of("p", details.apply(port == 0 ? profile : profile.withPort(port))));
  }

  static Verdict ask(Duration timeout, String method, int port, UnaryOperator<Profile> details)
      throws InterruptedException {
    return ask(timeout, Probes.platform().of(spec(timeout, method, "127.0.0.1", port, details)));
  }

  static Verdict ask(Duration timeout, String method, int port) throws InterruptedException {
    return ask(timeout, method, port, p -> p);
  }

  static Verdict ask(Duration timeout, Probe probe) throws InterruptedException {
    long start = System.nanoTime();
    Verdict verdict = probe.run();
    Duration took = Duration.ofNanos(System.nanoTime() - start);
    // Detects a probe that ignores its timeout. The margin allows for a busy machine.
    assertTrue(took.compareTo(timeout.plusSeconds(5)) < 0, "took " + took + ": " + verdict);
    assertTrue(verdict.micros() <= took.toNanos() / 1000, verdict.toString());
    return verdict;
  }

  static Verdict ask(Duration timeout, String method, HostileServer.Behaviour behaviour)
      throws Exception {
    try (HostileServer server = new HostileServer(behaviour)) {
      return ask(timeout, method, server.port());
    }
  }

  /** Probes that look names up like this. */
  static Probes probes(Resolver.Lookup lookup) throws NoSuchAlgorithmException {
    return new Probes(new Resolver(lookup), SSLContext.getDefault());
  }

  /** Gets the next password, or null when there is no other. */
  @FunctionalInterface
  interface Source {
    @Nullable String after(Set<String> sent) throws IOException;
  }

  static Optional<Password> password(Source source, Consumer<String> refusals) {
    return Optional.of(
        new Password() {
          @Override
          public Optional<String> next(Set<String> sent) throws IOException {
            return Optional.ofNullable(source.after(sent));
          }

          @Override
          public void refused(String password) {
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

package dev.mpp.chaos.client;

import dev.mpp.chaos.check.DnsObservation;
import dev.mpp.chaos.process.RepeatingTask;
import java.time.Duration;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;

/** Asks one responder every 20 ms and records every answer. */
public final class DnsRecorder implements AutoCloseable {
  private final Deque<DnsObservation> observations = new ConcurrentLinkedDeque<>();
  private final RepeatingTask loop;

  public DnsRecorder(NameServerClient responder, String name) {
    loop =
        new RepeatingTask(
            "dns-" + responder.address,
            Duration.ofMillis(20),
            () -> queryAndRecord(responder, name));
  }

  private void queryAndRecord(NameServerClient responder, String name) {
    String answer = responder.lookUp(name).summary();
    observations.add(new DnsObservation(responder.address, answer, System.nanoTime()));
  }

  /** Returns the latest answer, if any. */
  public Optional<DnsObservation> last() {
    return Optional.ofNullable(observations.peekLast());
  }

  /** Every answer so far, in order. */
  public List<DnsObservation> observations() {
    return List.copyOf(observations);
  }

  @Override
  public void close() {
    loop.close();
  }
}

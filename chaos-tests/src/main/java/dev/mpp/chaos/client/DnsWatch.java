package dev.mpp.chaos.client;

import dev.mpp.chaos.check.Sighting;
import dev.mpp.chaos.process.Repeated;
import java.time.Duration;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;

/** Asks one responder every 20 ms and records every answer. */
public final class DnsWatch implements AutoCloseable {
  private final Deque<Sighting> sightings = new ConcurrentLinkedDeque<>();
  private final Repeated loop;

  public DnsWatch(Responder responder, String name) {
    loop =
        new Repeated("dns-" + responder.address, Duration.ofMillis(20), () -> ask(responder, name));
  }

  private void ask(Responder responder, String name) {
    String said = responder.ask(name).said();
    sightings.add(new Sighting(responder.address, said, System.nanoTime()));
  }

  /** What the responder said last. */
  public Optional<Sighting> last() {
    return Optional.ofNullable(sightings.peekLast());
  }

  /** Every answer so far, in order. */
  public List<Sighting> sightings() {
    return List.copyOf(sightings);
  }

  @Override
  public void close() {
    loop.close();
  }
}

package dev.mpp.node.loop;

import dev.mpp.node.poll.Rounds;
import dev.mpp.node.poll.SystemTime;
import dev.mpp.node.store.NodeStore;
import dev.mpp.node.store.Retention;
import dev.mpp.node.store.StoreException;
import java.time.Duration;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the journal small: writes the counts of what repeats, and removes what is too old. */
public final class JournalKeeper extends Rounds {
  private static final Logger LOG = LoggerFactory.getLogger(JournalKeeper.class);
  private static final Duration COUNTS = Duration.ofSeconds(10);

  /** First a minute after the start, which has enough to do. */
  private static final int FIRST_PRUNE = 6;

  private static final int PRUNES = 360;

  private final Effects shell;
  private final NodeStore store;
  private final Supplier<Retention> retention;
  private final SystemTime time;
  private int rounds;

  public JournalKeeper(
      Effects shell, NodeStore store, Supplier<Retention> retention, SystemTime time) {
    super(Thread.ofVirtual().name("journal-keeper"));
    this.shell = shell;
    this.store = store;
    this.retention = retention;
    this.time = time;
  }

  @Override
  protected Duration round() throws InterruptedException {
    shell.counts(false);
    if (rounds++ % PRUNES == FIRST_PRUNE) {
      prune();
    }
    return COUNTS;
  }

  private void prune() throws InterruptedException {
    try {
      while (store.prune(retention.get(), time.wallMillis())) {
        Thread.sleep(COUNTS); // Others write, too.
      }
    } catch (StoreException e) {
      LOG.warn("old entries of the journal are not removed: {}", e.getMessage());
    }
  }

  @Override
  public void close() {
    super.close();
    shell.counts(true);
  }
}

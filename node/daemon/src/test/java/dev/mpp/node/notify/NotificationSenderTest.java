package dev.mpp.node.notify;

import static dev.mpp.Records.with;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.SiteId;
import dev.mpp.node.config.NotifyConfig;
import dev.mpp.node.config.NotifyConfig.Event;
import dev.mpp.node.config.NotifyConfig.Target;
import dev.mpp.node.config.Secret;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/**
 * Tests delivery to a target that first hangs, then fails, and finally accepts the accumulated
 * notifications.
 */
class NotificationSenderTest {
  private final Target target =
      new Target(
          "slow",
          Set.of(Event.FAILOVER),
          Set.of(),
          Duration.ofSeconds(3),
          Optional.empty(),
          new NotifyConfig.Command(List.of("/bin/true")));
  private final BlockingQueue<String> outcomes = new LinkedBlockingQueue<>();
  private int attempts;
  private final NotificationSender.DeliveryTracker listener =
      new NotificationSender.DeliveryTracker() {
        @Override
        public List<Notification> filterUndelivered(Target recipient, List<Notification> notices) {
          return notices;
        }

        @Override
        public void onDelivered(Target recipient, List<Notification> notices, String answer) {
          outcomes.add(answer);
        }

        @Override
        public void onFailed(
            Target recipient,
            List<Notification> notices,
            String reason,
            boolean delegateToOtherSite) {
          outcomes.add(reason + (delegateToOtherSite ? ", another site shall try" : ""));
        }
      };

  private String hangThenFailThenAccept(NotificationMessage message)
      throws IOException, InterruptedException {
    switch (++attempts) {
      case 1 -> {
        try {
          Thread.sleep(Duration.ofMinutes(10));
        } finally {
          outcomes.add("interrupted");
        }
      }
      case 2 -> throw new IOException("full");
      default -> {}
    }
    return message.notifications().size() + " taken";
  }

  private static Notification notice(long wallMillis) {
    return Notification.test(new SiteId("s" + wallMillis), "anna", wallMillis);
  }

  @Test
  void retriesAndBatchesPendingNotifications() throws Exception {
    try (NotificationSender sender =
        new NotificationSender(
            target,
            this::hangThenFailThenAccept,
            n -> new NotificationMessage("demo", "a", n),
            listener)) {
      sender.start();
      sender.setPending(List.of(notice(1)));
      List<String> first = List.of(nextOutcome(), nextOutcome());
      assertTrue(first.contains("interrupted"), first::toString);
      assertTrue(first.contains("no answer within 3s"), first::toString);
      sender.setPending(List.of(notice(1)));
      assertEquals("full, another site shall try", nextOutcome());
      sender.setPending(List.of(notice(1), notice(2), notice(3)));
      assertEquals("3 taken", nextOutcome());
    }
  }

  @Test
  void sendsSingleEventsToPagerDutyAndReloadsRejectedKey() throws Exception {
    var vault = new AtomicReference<>("old");
    Secret key = new Secret("vault", () -> vault.getAndSet("new"));
    Target pager = with(target, "way", new NotifyConfig.PagerDuty(URI.create("https://h"), key));
    NotificationSender.Channel channel =
        m -> {
          if (key.reveal().equals("old")) {
            throw new IOException("400");
          }
          return m.notifications().size() + " taken";
        };
    try (NotificationSender sender =
        new NotificationSender(
            pager, channel, n -> new NotificationMessage("d", "a", n), listener)) {
      sender.start();
      for (String expected : List.of("400", "1 taken")) {
        sender.setPending(List.of(notice(1), notice(2)));
        assertEquals(expected, nextOutcome());
      }
    }
  }

  private String nextOutcome() throws InterruptedException {
    return String.valueOf(outcomes.poll(20, TimeUnit.SECONDS));
  }
}

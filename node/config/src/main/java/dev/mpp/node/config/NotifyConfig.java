package dev.mpp.node.config;

import dev.mpp.core.model.ServiceName;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Notification and hook settings.
 *
 * @param targets the notification targets ({@code notify:})
 * @param hooks commands run on role changes ({@code hooks:})
 */
public record NotifyConfig(
    @ConfigKey("notify") List<Target> targets, @ConfigKey("hooks") List<HookConfig> hooks) {
  /** The events that a target can subscribe to. */
  public enum Event {
    /** An unplanned change of the ACTIVE server. */
    FAILOVER,
    /** A planned change of the ACTIVE server. */
    SWITCHOVER,
    /** A service stops or resumes accepting writes. */
    DOWN,
    /** A service loses or regains its last failover target. */
    NO_FAILOVER_TARGET,
    /** Only the ACTIVE server has the new commits and an operator is needed, or no longer. */
    SINGLE_COPY,
    /** A readiness check has a blocking finding, or no longer has one. */
    NOT_READY,
    /** A server fails or diverges, or recovers. */
    SERVER_FAILED,
    /** A former ACTIVE server has returned with transactions that may have been acknowledged. */
    DATA_LOSS,
    /** Automatic rejoin has saved errant transactions with application rows and reverts them. */
    REJOIN,
    /** A site loses or regains quorum. */
    NO_QUORUM,
    /** A service enters or leaves failsafe mode. */
    FAILSAFE,
    /** A site's reach falls below {@code require-reachability}, and recovers. */
    ISOLATED,
    /** A site's service address fails, and recovers. */
    ADDRESS_FAILING,
    /** Both sites of a pair were ACTIVE, and their data has been reconciled. */
    SPLIT_BRAIN,
    /** A site's certificate expires soon. */
    CERTIFICATE,
    /** MPP's data disk is nearly full or stalled, or has recovered. */
    DISK,
    /** Any other node warning has lasted for ten minutes, or has cleared. */
    WARNING
  }

  /**
   * A notification target.
   *
   * @param events the subscribed events
   * @param services the subscribed services; empty for all, including events without a service
   * @param deadline the timeout per delivery attempt
   * @param ca the CA file (PEM) for the target's server; empty for Java's trust store
   * @param way the delivery method
   */
  public record Target(
      @ConfigKey("name") String name,
      @ConfigKey("events") Set<Event> events,
      @ConfigKey("services") Set<ServiceName> services,
      @ConfigKey("deadline") Duration deadline,
      @ConfigKey("ca") Optional<Path> ca,
      @ConfigKey("way") DeliveryMethod way) {
    /**
     * Returns whether the target receives the event. DOWN implies NO_QUORUM, because without quorum
     * no node can report that a service is down.
     */
    public boolean subscribesTo(Event event, Optional<ServiceName> service) {
      if (event == Event.NO_QUORUM && events.contains(Event.DOWN)) {
        return true;
      }
      // A target that is paged for an outage must also learn of lost or endangered commits.
      boolean followsDown = event == Event.SPLIT_BRAIN || event == Event.SINGLE_COPY;
      return (events.contains(event) || (followsDown && events.contains(Event.DOWN)))
          && (services.isEmpty() || service.filter(services::contains).isPresent());
    }
  }

  /** How notifications reach a target. */
  public sealed interface DeliveryMethod {
    /** Returns the secrets that the receiver may reject after a rotation. */
    default Stream<Secret> secrets() {
      return switch (this) {
        case Command _ -> Stream.of();
        case Webhook w -> Stream.concat(Stream.of(w.url()), w.key().stream());
        case Slack s -> Stream.of(s.url());
        case Teams t -> Stream.of(t.url());
        case PagerDuty p -> Stream.of(p.key());
        case Mail m -> m.login().password().stream();
      };
    }
  }

  /**
   * Runs a program with the message in its environment and on stdin.
   *
   * @param words an absolute path and its arguments, run without a shell
   */
  public record Command(@ConfigKey("words") List<String> words) implements DeliveryMethod {}

  /**
   * Sends the message as JSON over HTTP.
   *
   * @param url the endpoint, which may itself be secret
   * @param key the signing key; empty for unsigned requests
   */
  public record Webhook(@ConfigKey("url") Secret url, @ConfigKey("key") Optional<Secret> key)
      implements DeliveryMethod {}

  /** An incoming webhook of Slack or a compatible service such as Mattermost or Rocket.Chat. */
  public record Slack(@ConfigKey("url") Secret url) implements DeliveryMethod {}

  /** A Microsoft Teams workflow triggered by a webhook. */
  public record Teams(@ConfigKey("url") Secret url) implements DeliveryMethod {}

  /**
   * PagerDuty's Events API v2.
   *
   * @param key the integration's routing key
   */
  public record PagerDuty(@ConfigKey("url") URI url, @ConfigKey("key") Secret key)
      implements DeliveryMethod {}

  /**
   * Sends email over SMTP.
   *
   * @param login has an empty user if the server needs no authentication
   */
  public record Mail(
      @ConfigKey("host") String host,
      @ConfigKey("port") int port,
      @ConfigKey("encryption") Encryption encryption,
      @ConfigKey("from") String from,
      @ConfigKey("to") List<String> to,
      @ConfigKey(ConfigKey.INLINE) Login login)
      implements DeliveryMethod {}

  /**
   * SMTP credentials.
   *
   * @param user an empty string for no authentication
   */
  public record Login(
      @ConfigKey("user") String user, @ConfigKey("password") Optional<Secret> password) {}

  /** The SMTP connection's encryption. */
  public enum Encryption {
    /** Connects in plaintext and requires an upgrade to TLS (RFC 3207). */
    STARTTLS,
    /** Implicit TLS (RFC 8314). */
    TLS,
    /** No encryption; intended for a server on the same host. */
    NONE
  }
}

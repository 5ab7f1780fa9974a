package dev.mpp.node.notify;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.core.model.CommandContext;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.WriteLoss;
import dev.mpp.core.text.ElapsedTime;
import dev.mpp.node.config.NotifyConfig.Event;
import dev.mpp.view.status.history.Outage;
import dev.mpp.view.status.history.OutageText;
import dev.mpp.view.status.history.RecentRevert;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * One event to report to operators.
 *
 * @param number increases with each event of the subject and is the same at every site
 * @param headline a self-contained first line
 * @param sinceNanos the monotonic time at which the event began
 * @param wallMillis the event's time for display
 * @param eventCount how many events of the subject this summarizes
 */
record Notification(
    Topic topic,
    long number,
    Phase phase,
    String headline,
    Details details,
    long sinceNanos,
    long wallMillis,
    int eventCount) {
  private static final String TEST_PREFIX = "test/";
  private static final String DRILL_PREFIX = "drill/";
  private static final String JOURNAL_COMMAND = "journal --since 15m --service";

  /**
   * What an event is about and which sites report it.
   *
   * @param subject a key that is the same at every site, such as {@code down/db.example.com}
   * @param senderSites the reporting sites in order of preference
   * @param diagnosticCommand the command that shows more
   */
  record Topic(
      String subject,
      Event event,
      Optional<ServiceName> service,
      List<SiteId> senderSites,
      String diagnosticCommand,
      Optional<FaultCode> faultCode) {

    /** Creates a topic with the event's general fault code. */
    Topic(
        String subject,
        Event event,
        Optional<ServiceName> service,
        List<SiteId> senderSites,
        String diagnosticCommand) {
      this(subject, event, service, senderSites, diagnosticCommand, faultCodeOf(event));
    }

    /** Returns the topic of a node warning, which only the node that has the warning reports. */
    static Topic ofWarning(String subject, FaultCode code, SiteId site, CommandContext commands) {
      Event event =
          switch (code) {
            case CERTIFICATE_EXPIRING, CERTIFICATE_REJECTED -> Event.CERTIFICATE;
            case DISK_FAILING, DISK_NEARLY_FULL -> Event.DISK;
            default -> Event.WARNING;
          };
      String command =
          event == Event.DISK ? "df -h; dmesg" : commands.render(mpp("status").at(site));
      return new Topic(subject, event, Optional.empty(), List.of(site), command, Optional.of(code));
    }

    private boolean isNodeWarning() {
      return event == Event.CERTIFICATE || event == Event.DISK || event == Event.WARNING;
    }

    private static Optional<FaultCode> faultCodeOf(Event event) {
      return switch (event) {
        case FAILOVER, SWITCHOVER, REJOIN, CERTIFICATE, DISK, WARNING -> Optional.empty();
        case DOWN -> Optional.of(FaultCode.NO_ACTIVE_SITE);
        case NO_FAILOVER_TARGET -> Optional.of(FaultCode.NO_FAILOVER_TARGET);
        case SINGLE_COPY -> Optional.of(FaultCode.SINGLE_COPY);
        case NOT_READY -> Optional.of(FaultCode.READINESS_CHECK_FAILED);
        case SERVER_FAILED -> Optional.of(FaultCode.SERVER_FAILED);
        case DATA_LOSS -> Optional.of(FaultCode.DATA_LOSS);
        case NO_QUORUM -> Optional.of(FaultCode.QUORUM_LOST);
        case FAILSAFE -> Optional.of(FaultCode.FAILSAFE_MODE);
        case ADDRESS_FAILING -> Optional.of(FaultCode.ADDRESS_FAILING);
        case ISOLATED -> Optional.of(FaultCode.SITE_ISOLATED);
        case SPLIT_BRAIN -> Optional.of(FaultCode.SPLIT_BRAIN);
      };
    }
  }

  /** How an event affects its subject. The constant names appear in notifications. */
  enum Phase {
    /** A one-time event without a duration. */
    OCCURS("OCCURS"),
    /** A problem has started. */
    BEGINS("BEGINS"),
    /** The problem is resolved. */
    ENDS("ENDS");

    private final String externalName;

    Phase(String externalName) {
      this.externalName = externalName;
    }

    /** Returns the stable name used in notifications, which write it in lower case. */
    public String externalName() {
      return externalName;
    }

    @Override
    public String toString() {
      return externalName();
    }
  }

  /**
   * Optional details of an event.
   *
   * @param interruptionMillis the time without writes, as the sender observed it
   * @param writesAtRisk which writes may have been lost
   */
  record Details(
      Optional<String> from,
      Optional<String> to,
      Optional<Long> epoch,
      Optional<String> reason,
      Optional<Long> interruptionMillis,
      Optional<String> writesAtRisk) {
    /** Returns the details of an event that does not change the ACTIVE server. */
    static Details ofReason(Optional<String> reason) {
      Optional<String> none = Optional.empty();
      return new Details(none, none, Optional.empty(), reason, Optional.empty(), none);
    }
  }

  /** Returns all sites, with the best-informed one first. */
  static List<SiteId> senderOrder(SiteId first, List<SiteId> sites) {
    return Stream.concat(Stream.of(first), sites.stream()).distinct().toList();
  }

  /**
   * Reports a finished failover or switchover. It is numbered by epoch, or by time if it happened
   * within one site.
   */
  static Notification ofOutage(Outage outage, List<SiteId> sites, CommandContext commands) {
    Topic topic =
        new Topic(
            (outage.isWithinSite() ? "server-role/" : "role/") + outage.service(),
            outage.isPlanned() ? Event.SWITCHOVER : Event.FAILOVER,
            Optional.of(outage.service()),
            senderOrder(outage.to().site(), outage.isWithinSite() ? List.of() : sites),
            commands.render(mpp(JOURNAL_COMMAND, outage.service())));
    String reason =
        outage
                .requestedBy()
                .map(by -> "requested by " + by + (outage.cause().isEmpty() ? "" : ": "))
                .orElse("")
            + outage.cause();
    Details details =
        new Details(
            Optional.of(outage.from().toString()),
            Optional.of(outage.to().toString()),
            Optional.of(outage.to().epoch()).filter(epoch -> epoch > 0),
            reason.isEmpty() ? Optional.empty() : Optional.of(reason),
            outage.durationNanos().stream().mapToObj(nanos -> nanos / 1_000_000).findFirst(),
            outage.writeLoss().map(WriteLoss::describe));
    long number = outage.isWithinSite() ? outage.wallMillis() : outage.to().epoch();
    String headline = outage.service() + " accepts writes again: " + OutageText.describe(outage);
    return new Notification(
        topic,
        number,
        Phase.OCCURS,
        headline,
        details,
        outage.endedAtNanos(),
        outage.wallMillis(),
        1);
  }

  /**
   * Reports an automatic revert. It is numbered by the time at the reverting site.
   *
   * @param sinceNanos the monotonic time at which this node learned of the revert
   */
  static Notification ofRevert(
      ServiceName service,
      RecentRevert recent,
      List<SiteId> sites,
      long sinceNanos,
      CommandContext commands) {
    var topic =
        new Topic(
            "rejoin/" + service + "/" + recent.revert().server(),
            Event.REJOIN,
            Optional.of(service),
            senderOrder(recent.site(), sites),
            commands.render(mpp("journal --kind rejoin").at(recent.site())));
    long wallMillis = recent.revert().wallMillis();
    return new Notification(
        topic,
        wallMillis,
        Phase.OCCURS,
        service
            + ": automatic rejoin reverts errant transactions, and no data loss is expected: "
            + recent.describe(),
        Details.ofReason(Optional.empty()),
        sinceNanos,
        wallMillis,
        1);
  }

  /**
   * Combines the changes newer than {@code lastDelivered} into one notification; empty if there are
   * none.
   */
  static Optional<Notification> summarizeAfter(long lastDelivered, List<Notification> changes) {
    List<Notification> undelivered =
        changes.stream().filter(change -> change.number() > lastDelivered).toList();
    if (undelivered.size() < 2) {
      return undelivered.stream().findFirst();
    }
    Notification first = undelivered.getFirst();
    Notification last = undelivered.getLast();
    Details lastDetails = last.details;
    long totalInterruptionMillis =
        undelivered.stream()
            .mapToLong(change -> change.details.interruptionMillis().orElse(0L))
            .sum();
    Details combined =
        new Details(
            first.details.from(),
            lastDetails.to(),
            lastDetails.epoch(),
            lastDetails.reason(),
            Optional.of(totalInterruptionMillis),
            lastDetails.writesAtRisk());
    String timeSpan = ElapsedTime.formatMillis((last.sinceNanos - first.sinceNanos) / 1_000_000);
    String headline =
        "%s changed its ACTIVE server %d times within %s; it is now ACTIVE at %s"
            .formatted(
                last.service().orElse(""),
                undelivered.size(),
                timeSpan,
                lastDetails.to().orElse(""));
    return Optional.of(
        new Notification(
            last.topic,
            last.number,
            last.phase,
            headline,
            combined,
            first.sinceNanos,
            last.wallMillis,
            undelivered.size()));
  }

  /** Creates a test notification. */
  static Notification test(SiteId site, String user, long wallMillis) {
    var topic =
        new Topic(
            TEST_PREFIX + site, Event.SWITCHOVER, Optional.empty(), List.of(site), "mpp status");
    return oneOff(
        topic, "MPP test notification: no action is needed", "requested by " + user, wallMillis);
  }

  /** Announces the start or end of a failure drill. */
  static Notification drill(
      SiteId site, ServiceName service, String headline, String reason, long wallMillis) {
    String diagnosticCommand = mpp(JOURNAL_COMMAND, service).toString();
    var topic =
        new Topic(
            DRILL_PREFIX + service,
            Event.SWITCHOVER,
            Optional.of(service),
            List.of(site),
            diagnosticCommand);
    return oneOff(topic, headline, reason, wallMillis);
  }

  /**
   * Creates a notification of a single event, as opposed to a problem that begins and later ends.
   */
  private static Notification oneOff(Topic topic, String headline, String reason, long wallMillis) {
    Details details = Details.ofReason(Optional.of(reason));
    return new Notification(topic, wallMillis, Phase.OCCURS, headline, details, 0, wallMillis, 1);
  }

  String subject() {
    return topic.subject();
  }

  /**
   * Returns the code of a problem that starts, or of a node warning that ends. The code of another
   * problem can change while the problem lasts.
   */
  Optional<FaultCode> faultCode() {
    return topic.faultCode().filter(_ -> phase == Phase.BEGINS || topic.isNodeWarning());
  }

  /** Returns the runbook if this notification reports the start of a problem. */
  Optional<String> runbook() {
    return faultCode().filter(_ -> phase == Phase.BEGINS).map(FaultCode::runbook);
  }

  Optional<String> service() {
    return topic.service().map(ServiceName::name);
  }

  /**
   * Returns whether this starts a condition in which writes may have stopped or commits may be
   * lost.
   */
  boolean isCritical() {
    return phase == Phase.BEGINS
        && (topic.event() == Event.DOWN
            || faultCode()
                .filter(code -> code.severity() == FaultCode.Severity.CRITICAL)
                .isPresent());
  }

  /** Returns the PagerDuty severity for the event type. */
  String pagerSeverity() {
    return switch (topic.event()) {
      case DOWN, DATA_LOSS, NO_QUORUM, SINGLE_COPY, SPLIT_BRAIN -> "critical";
      case FAILOVER, SERVER_FAILED, NO_FAILOVER_TARGET, FAILSAFE, ISOLATED, ADDRESS_FAILING, DISK ->
          "error";
      case CERTIFICATE, NOT_READY, WARNING -> "warning";
      case SWITCHOVER, REJOIN -> "info";
    };
  }

  /** Returns the machine-readable event name. */
  String kind() {
    return subject().startsWith(TEST_PREFIX)
        ? "test"
        : subject().startsWith(DRILL_PREFIX)
            ? "drill"
            : NotificationMessage.externalName(topic.event());
  }

  /** Returns the ID by which receivers detect duplicates. */
  String id(String deployment) {
    return deployment + "/" + subject() + "/" + number;
  }

  /**
   * Returns an ID shared by all starts and ends of a condition. It omits the event number, which
   * can differ between partitioned sites.
   */
  String incidentId(String deployment) {
    return phase == Phase.OCCURS ? id(deployment) : deployment + "/" + subject();
  }
}

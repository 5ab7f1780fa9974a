package dev.mpp.view.status.history;

import dev.mpp.core.diagnosis.Fault;
import dev.mpp.core.event.AppendJournalBuilder;
import dev.mpp.core.event.JournalDetail;
import dev.mpp.core.event.SiteCommand.AppendJournal;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.model.LossReport;
import dev.mpp.core.text.ElapsedTime;
import dev.mpp.view.snapshot.NodeSnapshot.Service;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Creates the journal entries with which {@link OutageHistory} summarizes faults and outages, and
 * selects the entries that the default event list shows.
 */
public final class JournalSummaries {
  /** The kinds of the entries that this class creates. */
  private static final Set<JournalKind> SUMMARY_KINDS =
      Set.of(
          JournalKind.DATA_LOSS,
          JournalKind.FAILOVER,
          JournalKind.SWITCHOVER_COMPLETED,
          JournalKind.MISSED_ROLE_CHANGE,
          JournalKind.WRITE_OUTAGE,
          JournalKind.REPEATED,
          JournalKind.FAULT);

  private static final Set<JournalKind> OTHER_NOTABLE_KINDS =
      Set.of(
          JournalKind.CONFIGURATION,
          JournalKind.DISK,
          JournalKind.CERTIFICATE,
          JournalKind.DRILL,
          JournalKind.PRIVILEGE,
          JournalKind.SPLIT_BRAIN,
          JournalKind.REJOIN);

  private JournalSummaries() {}

  /**
   * Returns whether a journal entry belongs in the default event list: a summary, another important
   * kind, or an operator's action.
   *
   * @param requestedBy the operator named in the entry, or an empty string
   */
  public static boolean isNotable(String kind, String requestedBy) {
    return isSummaryKind(kind)
        || JournalKind.ofStoredName(kind).filter(OTHER_NOTABLE_KINDS::contains).isPresent()
        || !requestedBy.isEmpty();
  }

  /**
   * Returns whether entries of this kind have a reason that describes the whole event by itself.
   */
  public static boolean isSummaryKind(String kind) {
    return JournalKind.ofStoredName(kind).filter(SUMMARY_KINDS::contains).isPresent();
  }

  static AppendJournal ofOutage(Outage outage) {
    boolean moved = outage.hasServerChanged();
    JournalKind moveKind =
        outage.isPlanned() ? JournalKind.SWITCHOVER_COMPLETED : JournalKind.FAILOVER;
    return AppendJournalBuilder.builder()
        .service(outage.service().name())
        .type(moved ? moveKind : JournalKind.WRITE_OUTAGE)
        .subject(outage.to().site().name())
        .epoch(outage.to().epoch())
        .message(OutageText.describe(outage))
        .from(moved ? outage.from().toString() : "")
        .to(moved ? outage.to().toString() : "")
        .requestedBy(outage.requestedBy().orElse(""))
        .durationNanos(outage.durationNanos().orElse(0))
        .writeLoss(outage.writeLoss())
        .build();
  }

  /**
   * Creates the entry for an outage that this node missed. A reported outage is dated at its end.
   * An inferred one is not, and has its own kind so that no time axis shows it.
   */
  static AppendJournal ofMissedOutage(Outage outage, long nowNanos) {
    AppendJournal entry = ofOutage(outage);
    if (outage.source() == Outage.Source.REPORTED) {
      long ageNanos = nowNanos - outage.endedAtNanos();
      return entry
          .withMessage(entry.message() + "; " + OutageText.describeLateNews(ageNanos / 1_000_000))
          .withDetail(new JournalDetail.Reported(ageNanos));
    }
    return entry
        .withType(outage.hasServerChanged() ? JournalKind.MISSED_ROLE_CHANGE : entry.type())
        .withMessage(entry.message() + "; " + OutageText.UNDATED_NEWS);
  }

  /** Creates the entry for a possible loss that was found after its failover had been reported. */
  static AppendJournal ofLossCorrection(Service service, LossReport report) {
    String text = "correction of the failover report: " + report.describe();
    return AppendJournalBuilder.builder()
        .service(service.name().name())
        .type(JournalKind.DATA_LOSS)
        .subject(report.server().toString())
        .epoch(service.entry().epoch())
        .message(text)
        .build()
        .withWriteLoss(report.writeLoss());
  }

  static AppendJournal ofFaultStart(Service service, Fault fault, boolean startObserved) {
    String text =
        fault.describe(OptionalLong.empty())
            + (startObserved ? "" : "; this node did not see when it began");
    return createFaultEntry(service, fault, AppendJournal.FAULT_BEGINS, text, 0)
        .withDetail(new JournalDetail.Runbook(fault.code().reference()));
  }

  static AppendJournal ofFaultEnd(
      Service service, Fault fault, long durationNanos, boolean startObserved) {
    String ending =
        switch (fault.code()) {
          case SITE_ISOLATED -> " no longer reports isolation after ";
          case SPLIT_BRAIN -> " no longer reports a split brain after ";
          default -> " recovered after ";
        };
    String text =
        fault.displayName()
            + ending
            + (startObserved ? "" : "at least ")
            + ElapsedTime.formatWholeUnits(durationNanos / 1_000_000);
    return createFaultEntry(service, fault, AppendJournal.FAULT_ENDS, text, durationNanos);
  }

  private static AppendJournal createFaultEntry(
      Service service, Fault fault, String phase, String text, long durationNanos) {
    String name = service.name().name();
    String subject = fault.server().map(Object::toString).orElse(fault.site().name());
    long epoch = service.entry().epoch();
    return AppendJournalBuilder.builder()
        .service(name)
        .type(JournalKind.FAULT)
        .subject(subject)
        .epoch(epoch)
        .message(text)
        .to(phase)
        .durationNanos(durationNanos)
        .build();
  }
}

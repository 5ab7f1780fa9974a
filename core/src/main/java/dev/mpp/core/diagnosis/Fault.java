package dev.mpp.core.diagnosis;

import dev.mpp.core.Buildable;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.FaultCode.Category;
import dev.mpp.core.model.FaultCode.Condition;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.text.ElapsedTime;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A problem with a site or server, with its description and remedy. The status line, {@code mpp
 * ready --blockers}, notifications, the dashboard and the journal all take their wording from here.
 * {@link SiteDiagnosis} and {@link ServerDiagnosis} find the faults.
 *
 * @param server empty if the fault concerns the whole site
 * @param displayName the subject of the description
 * @param condition the rest of the description, without the detail
 * @param details the messages from the server or operating system, and other facts
 * @param remedy what to do; empty if the fault clears by itself
 */
@Buildable
public record Fault(
    SiteId site,
    Optional<ServerAddress> server,
    FaultCode code,
    String displayName,
    Condition condition,
    List<String> details,
    Remedy remedy)
    implements FaultBuilder.With {

  public Fault {
    details = details.stream().filter(detail -> !detail.isEmpty()).toList();
  }

  /** Creates a fault with the code's usual wording. */
  public Fault(
      SiteId site,
      Optional<ServerAddress> server,
      FaultCode code,
      String displayName,
      List<String> details,
      Remedy remedy) {
    this(site, server, code, displayName, code.condition(), details, remedy);
  }

  /**
   * Describes the fault as a clause.
   *
   * @param durationMillis how long the fault has lasted; empty if unknown
   */
  public String describe(OptionalLong durationMillis) {
    String summary = summarize(durationMillis);
    if (details.isEmpty()) {
      return summary;
    }
    String detail = String.join("; ", details);
    return isHeadline() ? summary + ": " + detail : summary + " (" + detail + ")";
  }

  /** Like {@link #describe}, but omits the details. */
  public String summarize(OptionalLong durationMillis) {
    if (code == FaultCode.SPLIT_BRAIN) {
      return "split brain";
    }
    boolean showDuration = !isHeadline() && durationMillis.orElse(0) >= 1_000;
    return displayName
        + " "
        + (showDuration
            ? condition.ongoing()
                + " for "
                + ElapsedTime.formatWholeUnits(durationMillis.getAsLong())
            : condition.present());
  }

  /** Returns whether the server or site works, and is only not ready for the next failure. */
  public boolean affectsOnlyReadiness() {
    return code.category() == Category.READINESS;
  }

  /** Returns whether the server or site has failed, as opposed to being impaired or disabled. */
  public boolean isFailure() {
    return code.category() == Category.FAILURE;
  }

  /** Whether the status line starts with this fault, because other faults follow from it. */
  public boolean isHeadline() {
    return code == FaultCode.SPLIT_BRAIN || code == FaultCode.SITE_ISOLATED;
  }

  /**
   * Returns whether this is also a fault for an observed service, whose servers MPP has not
   * prepared.
   */
  public boolean appliesWhenObserved() {
    return !affectsOnlyReadiness() || (code == FaultCode.REPLICATION_LAG && server.isPresent());
  }

  /**
   * Identifies the affected server, site or service address. The key stays the same when the fault
   * changes its code.
   */
  public String subjectKey() {
    return server.map(s -> "server " + s + " of " + site).orElse(displayName);
  }
}

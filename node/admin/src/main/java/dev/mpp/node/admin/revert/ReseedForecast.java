package dev.mpp.node.admin.revert;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.model.Remedy;
import dev.mpp.node.admin.RevertRefusal;
import dev.mpp.node.admin.RevertRefusal.Kind;
import dev.mpp.node.mysql.check.ApplicationTable;
import dev.mpp.node.mysql.check.ServerSession;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Tells operators which settings and tables would keep automatic rejoin from reverting a
 * transaction. The findings are notes: a failover works regardless, and many applications cannot do
 * without such tables. Immutable.
 *
 * @param notes empty if nothing applies
 * @param logicalObstacle why a logical copy would be refused; see {@code ReseedPlan}
 */
public record ReseedForecast(List<Finding> notes, Optional<String> logicalObstacle) {
  /** The tables have not been examined yet. */
  public static final ReseedForecast UNKNOWN = new ReseedForecast(List.of(), Optional.empty());

  private static final CheckId NEEDS_RESEED = new CheckId("NEEDS_RESEED");
  private static final int MAX_LISTED_PER_KIND = 10;

  /**
   * Examines the server. Blocks, for several seconds if there are many tables.
   *
   * @throws IOException if the server fails
   */
  public static ReseedForecast of(ServerSession server) throws IOException {
    RevertSurvey.Result survey = new RevertSurvey(server).run();
    List<Finding> notes = new ArrayList<>();
    for (RevertRefusal setting : survey.settings()) {
      notes.add(
          note(
              "automatic rejoin cannot revert changes on %s: %s"
                  .formatted(server.address(), setting.reason())));
    }
    Map<Kind, List<RevertRefusal>> byKind =
        survey.tables().stream()
            .collect(Collectors.groupingBy(RevertRefusal::kind, TreeMap::new, Collectors.toList()));
    byKind.values().forEach(refusals -> notes.addAll(describeTables(refusals)));
    if (survey.unexaminedTables() > 0) {
      notes.add(
          note(
              "%d more tables with generated columns or similar features were not examined"
                  .formatted(survey.unexaminedTables())));
    }
    if (!ApplicationTable.canListAll(server)) {
      notes.add(
          note("tables that this account cannot read were not examined for automatic rejoin"));
    }
    return new ReseedForecast(notes, survey.logicalObstacle());
  }

  /** Returns the note for a survey that has failed. */
  public static Finding describeFailure(IOException failure) {
    return Finding.passed(
        NEEDS_RESEED, "the tables were not examined for automatic rejoin: " + failure.getMessage());
  }

  private static List<Finding> describeTables(List<RevertRefusal> refusals) {
    List<Finding> notes = new ArrayList<>();
    int omitted = refusals.size() - MAX_LISTED_PER_KIND;
    for (RevertRefusal refusal : refusals.stream().limit(MAX_LISTED_PER_KIND).toList()) {
      boolean isLast = notes.size() == MAX_LISTED_PER_KIND - 1;
      String others = isLast && omitted > 0 ? " (and %d more such tables)".formatted(omitted) : "";
      notes.add(note(refusal.reason() + others));
    }
    return notes;
  }

  private static Finding note(String description) {
    return Finding.passed(NEEDS_RESEED, description)
        .withRemedy(
            Remedy.of(
                "if a failover leaves such a change on the former ACTIVE server, that server needs a"
                    + " reseed instead of automatic rejoin (docs/how-to/rejoin-server.md#automatic-rejoin)"));
  }
}

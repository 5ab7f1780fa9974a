package dev.mpp.node.admin.copy;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.check.Severity;
import dev.mpp.core.model.ReseedAdvice;
import dev.mpp.core.text.PlainText;
import dev.mpp.node.mysql.check.ApplicationTable.Storage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The method with which a server's tables can be copied. Commands follow this choice, and {@code
 * mpp ready} and the Action line announce it. Immutable.
 *
 * @param reason why a logical copy would fail; empty if it would not, and on MySQL
 * @param omittedTables the tables whose rows even this method does not copy, with their engines
 * @param hasSeedCommand whether {@code mpp.yml} names a seed command
 */
public record ReseedPlan(
    CopyMethod method, String reason, List<String> omittedTables, boolean hasSeedCommand) {
  private static final CheckId RESEED_METHOD = new CheckId("RESEED_METHOD");
  private static final String MANUAL = "docs/how-to/rejoin-server.md";
  private static final int MAX_LISTED_TABLES = 3;
  private static final int MAX_NAME_LENGTH = 100;

  /** A snapshot does not cover these engines, so a write during a logical copy makes it fail. */
  private static final Set<String> NON_TRANSACTIONAL_ENGINES =
      Set.of("MyISAM", "Aria", "CSV", "ARCHIVE");

  /**
   * Chooses the method. A configured seed command is preferred if it copies every table, because it
   * is faster and tolerates DDL.
   *
   * @param engineByTable the engines of the application's tables; InnoDB tables may be missing
   * @param logicalObstacle why the definitions rule out a logical copy, if they do
   */
  public static ReseedPlan choose(
      boolean isMariaDb,
      Map<String, String> engineByTable,
      Optional<String> logicalObstacle,
      boolean hasSeedCommand) {
    if (!isMariaDb) {
      return new ReseedPlan(
          CopyMethod.CLONE, "", listOmitted(CopyMethod.CLONE, engineByTable), hasSeedCommand);
    }
    List<String> unprotected = listTables(engineByTable, NON_TRANSACTIONAL_ENGINES::contains);
    String reason =
        logicalObstacle.orElse(
            unprotected.isEmpty()
                ? ""
                : "a write to %s makes a logical copy fail".formatted(describe(unprotected)));
    boolean isPhysical =
        !reason.isEmpty()
            || (hasSeedCommand && listOmitted(CopyMethod.PHYSICAL, engineByTable).isEmpty());
    CopyMethod method = isPhysical ? CopyMethod.PHYSICAL : CopyMethod.LOGICAL;
    return new ReseedPlan(method, reason, listOmitted(method, engineByTable), hasSeedCommand);
  }

  /** Returns what a printed command needs. */
  public ReseedAdvice toAdvice() {
    return new ReseedAdvice(
        lacksSeedCommand() ? "--seed-command mpp-seed-ssh" : "",
        omittedTables.isEmpty() ? "" : "convert %s to InnoDB".formatted(describe(omittedTables)));
  }

  /** Returns a note if a plain command would work, and otherwise a notice. */
  public Finding toFinding() {
    String description =
        (reason.isEmpty() ? "a reseed uses " : "a reseed needs ")
            + method.description()
            + (reason.isEmpty() ? "" : ", because " + reason);
    if (lacksSeedCommand()) {
      return new Finding(
          Severity.NOTICE,
          RESEED_METHOD,
          description + "; no seed command is configured",
          "set seed-command in mpp.yml (" + MANUAL + "#physical-copy)");
    }
    if (!omittedTables.isEmpty()) {
      return new Finding(
          Severity.NOTICE,
          RESEED_METHOD,
          "%s; it does not copy the rows of %s".formatted(description, describe(omittedTables)),
          "ALTER TABLE … ENGINE=InnoDB (" + MANUAL + "#tables-that-a-copy-omits)");
    }
    return Finding.passed(
        RESEED_METHOD,
        description + (method == CopyMethod.PHYSICAL ? "; a seed command is configured" : ""));
  }

  private boolean lacksSeedCommand() {
    return method == CopyMethod.PHYSICAL && !hasSeedCommand;
  }

  private static List<String> listOmitted(CopyMethod method, Map<String, String> engineByTable) {
    return listTables(
        engineByTable,
        engine -> Storage.of(engine) != Storage.ELSEWHERE && !method.copiesRowsOf(engine));
  }

  private static List<String> listTables(
      Map<String, String> engineByTable, Predicate<String> isSelectedEngine) {
    return engineByTable.entrySet().stream()
        .filter(table -> isSelectedEngine.test(table.getValue()))
        .map(table -> "%s (%s)".formatted(table.getKey(), table.getValue()))
        .map(text -> PlainText.sanitizeLine(text, MAX_NAME_LENGTH))
        .sorted()
        .toList();
  }

  private static String describe(List<String> tables) {
    int listed = Math.min(tables.size(), MAX_LISTED_TABLES);
    return String.join(", ", tables.subList(0, listed))
        + (tables.size() > listed ? " and %d more".formatted(tables.size() - listed) : "");
  }
}

package dev.mpp.node.admin.table;

import dev.mpp.core.text.PlainText;
import dev.mpp.node.admin.table.TableDefinition.Column;
import dev.mpp.node.admin.table.TableDefinition.IndexPart;
import dev.mpp.node.admin.table.TableDefinition.Storage;
import java.time.LocalDate;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Lists the values that a server computes whenever it writes a row, and the session settings on
 * which each depends. A revert or a logical copy writes rows in another session than the
 * application did, so the server may then compute other values. Stateless.
 */
public final class ComputedValues {
  private static final int MAX_NAME_LENGTH = 140;

  /**
   * A stored generated column, an indexed virtual column, or a computed part of an index.
   *
   * @param subject names the value in a sentence, such as "the index k of `s`.`t`"
   * @param isStored whether the value can be read back; otherwise it exists in an index only
   * @param reasons the settings, including those of the virtual columns that the value uses, each
   *     with the rest of a sentence that begins with the subject
   * @param dateColumns for a row with a zero, partly zero or invalid date in one of these columns,
   *     the value also depends on {@link SessionSetting#DATE_MODES}
   */
  public record Value(
      String subject,
      boolean isStored,
      Map<SessionSetting, String> reasons,
      List<Column> dateColumns) {
    public Set<SessionSetting> settings() {
      return reasons.keySet();
    }

    /** Returns a clause about the first of the given settings on which the value depends. */
    public Optional<String> describeDependenceOn(Set<SessionSetting> settings) {
      return reasons.entrySet().stream()
          .filter(reason -> settings.contains(reason.getKey()))
          .findFirst()
          .map(reason -> subject + " " + reason.getValue());
    }

    /** Returns the clause for a row with an irregular date in one of the date columns. */
    public String describeIrregularDate() {
      return subject + " depends on the session's sql_mode for a row with a zero or invalid date";
    }
  }

  private ComputedValues() {}

  /** Omits virtual columns that no index uses, because their values are never written. */
  public static List<Value> of(TableDefinition table, boolean isMariaDb) {
    List<Value> values = new ArrayList<>();
    for (Column column : table.columns()) {
      boolean isStored = column.storage() == Storage.STORED;
      if (isStored || (column.storage() == Storage.VIRTUAL && table.isIndexed(column))) {
        var dependence = new SessionDependence(table, isMariaDb);
        dependence.addGeneratedColumn(column);
        values.add(toValue("the generated column", column.name(), table, isStored, dependence));
      }
    }
    for (IndexPart part : table.indexParts()) {
      var dependence = new SessionDependence(table, isMariaDb);
      if (!part.expression().isEmpty()) {
        dependence.addIndexExpression(part.expression());
      } else if (part.type().equals("HASH")) {
        table.columns().stream()
            .filter(column -> column.name().equalsIgnoreCase(part.column()))
            .forEach(dependence::addHashedColumn);
      } else {
        continue;
      }
      values.add(toValue("the index", part.index(), table, false, dependence));
    }
    return values;
  }

  private static Value toValue(
      String object,
      String name,
      TableDefinition table,
      boolean isStored,
      SessionDependence dependence) {
    return new Value(
        "%s %s of %s"
            .formatted(object, PlainText.sanitizeLine(name, MAX_NAME_LENGTH), table.name()),
        isStored,
        dependence.reasons(),
        dependence.dateColumns());
  }

  /** Returns whether the text has the form 2027-01-31, and every {@code sql_mode} accepts it. */
  public static boolean isRegularDate(String text) {
    try {
      return LocalDate.parse(text).getYear() > 0;
    } catch (DateTimeParseException e) {
      return false;
    }
  }
}

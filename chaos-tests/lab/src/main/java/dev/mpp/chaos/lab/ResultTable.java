package dev.mpp.chaos.lab;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Formats JSON result rows as a text table with one column per field. */
public final class ResultTable {
  private ResultTable() {}

  /** Creates a row whose first field names its subject. */
  public static ObjectNode row(String field, String subject) {
    return JsonNodeFactory.instance.objectNode().put(field, subject);
  }

  /** Formats the rows, omitting array fields and leaving missing fields blank. */
  public static String format(List<ObjectNode> rows) {
    List<String> fields =
        rows.stream()
            .flatMap(row -> row.properties().stream())
            .filter(field -> !field.getValue().isArray())
            .map(Map.Entry::getKey)
            .distinct()
            .toList();
    List<String> lines = new ArrayList<>(Collections.nCopies(rows.size() + 1, ""));
    for (String field : fields) {
      List<String> cells = new ArrayList<>(List.of(heading(field)));
      rows.forEach(row -> cells.add(cell(row.path(field))));
      int width = cells.stream().mapToInt(String::length).max().orElseThrow();
      String format =
          field.equals(fields.getFirst()) ? "%s%-" + width + "s" : "%s  %" + width + "s";
      for (int i = 0; i < lines.size(); i++) {
        lines.set(i, format.formatted(lines.get(i), cells.get(i)));
      }
    }
    return String.join("\n", lines);
  }

  private static String heading(String field) {
    String label = ResultLabels.of(field);
    return Character.toUpperCase(label.charAt(0)) + label.substring(1);
  }

  private static String cell(JsonNode value) {
    return value.isDouble() ? String.format(Locale.ROOT, "%.2f", value.asDouble()) : value.asText();
  }
}

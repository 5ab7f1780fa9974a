package dev.mpp.chaos.lab;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** What was measured, for people: a column for each field of the rows, as their JSON has them. */
public final class Table {
  private Table() {}

  /** One more row; its first field says what it is about. */
  public static ObjectNode row(String field, String about) {
    return JsonNodeFactory.instance.objectNode().put(field, about);
  }

  /** Lists are left out, and what a row does not have is empty. */
  public static String text(List<ObjectNode> rows) {
    List<String> fields =
        rows.stream()
            .flatMap(row -> row.properties().stream())
            .filter(field -> !field.getValue().isArray())
            .map(Map.Entry::getKey)
            .distinct()
            .toList();
    List<String> lines = new ArrayList<>(Collections.nCopies(rows.size() + 1, ""));
    for (String field : fields) {
      List<String> cells = new ArrayList<>(List.of(field));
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

  private static String cell(JsonNode value) {
    return value.isDouble() ? String.format(Locale.ROOT, "%.2f", value.asDouble()) : value.asText();
  }
}

package dev.mpp.cli.mysql;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.terminal.Json;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.admin.compare.StandbyComparison.RowDifference;
import dev.mpp.node.admin.compare.TableResult;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;

/** Collects the results of {@code mpp compare}, and prints each finding as it arises. */
final class CompareReport {
  /** In ascending order of precedence. */
  private enum Verdict {
    SAME(0),
    INCOMPLETE(4),
    DIFFERENT(CliFailure.REFUSED);

    final int exitStatus;

    Verdict(int exitStatus) {
      this.exitStatus = exitStatus;
    }
  }

  /** The results of one standby. */
  final class Standby {
    private final ServerAddress address;

    /** The tables that differ or were not compared completely. */
    private final List<TableResult> findings = new ArrayList<>();

    private Optional<String> failure = Optional.empty();
    private long comparedTables;
    private long comparedRows;

    private Standby(ServerAddress address) {
      this.address = address;
    }

    void add(TableResult result) {
      comparedTables += result.omission().isEmpty() ? 1 : 0;
      comparedRows += result.rows();
      if (result.differs() || result.omission().isPresent()) {
        findings.add(result);
      }
      result
          .describeDifferences()
          .forEach(line -> print("DIFFERENT", result.table() + ": " + line));
      result.omission().ifPresent(reason -> print("NOT COMPARED", result.table() + ": " + reason));
    }

    void abandon(String reason) {
      failure = Optional.of(reason);
      print("NOT COMPARED", (comparedTables == 0 ? "all" : "the remaining") + " tables: " + reason);
    }

    void printSummary() {
      long differing = findings.stream().filter(TableResult::differs).count();
      printer.accept(
          "  compared %s with %s; %s"
              .formatted(
                  count(comparedTables, "table"),
                  count(comparedRows, "row"),
                  differing == 0
                      ? "no differences found"
                      : "differences in " + count(differing, "table")));
    }

    private void print(String label, String text) {
      printer.accept("  %-12s  %s".formatted(label, text));
    }

    private Verdict verdict() {
      if (findings.stream().anyMatch(TableResult::differs)) {
        return Verdict.DIFFERENT;
      }
      return findings.isEmpty() && failure.isEmpty() ? Verdict.SAME : Verdict.INCOMPLETE;
    }

    private JsonNode toJson() {
      ObjectNode json =
          Json.object()
              .put("server", address.toString())
              .put("result", verdict().name())
              .put("comparedTables", comparedTables)
              .put("comparedRows", comparedRows);
      failure.ifPresent(reason -> json.put("notCompared", reason));
      ArrayNode tables = json.putArray("tables");
      for (TableResult result : findings) {
        ObjectNode table =
            tables
                .addObject()
                .put("schema", result.table().schema())
                .put("table", result.table().name());
        for (RowDifference kind : RowDifference.values()) {
          table.put(kind + "Rows", result.count(kind));
        }
        result.columns().forEach(table.putArray("columns")::add);
        result.problems().forEach(table.putArray("problems")::add);
        result.omission().ifPresent(reason -> table.put("notCompared", reason));
      }
      return json;
    }
  }

  private final ServerAddress active;
  private final Consumer<String> printer;
  private final List<Standby> standbys = new ArrayList<>();

  CompareReport(ServerAddress active, Consumer<String> printer) {
    this.active = active;
    this.printer = printer;
  }

  Standby begin(ServerAddress standby) {
    printer.accept(standby + ", compared with ACTIVE " + active + ":");
    standbys.add(new Standby(standby));
    return standbys.getLast();
  }

  /** Returns whether the comparison of an earlier standby has gone through all tables. */
  boolean hasFinishedStandby() {
    return standbys.stream().anyMatch(standby -> standby.failure.isEmpty());
  }

  int exitStatus() {
    return verdict().exitStatus;
  }

  String describeVerdict() {
    return switch (verdict()) {
      case SAME -> "SAME: no differences\n";
      case INCOMPLETE -> "INCOMPLETE: no differences found, but not everything was compared\n";
      case DIFFERENT ->
          "DIFFERENT: find out which server is right before you reseed any;"
              + " --keys FILE lists the rows (docs/how-to/compare.md)\n";
    };
  }

  JsonNode toJson() {
    ObjectNode json =
        Json.object().put("active", active.toString()).put("result", verdict().name());
    json.putArray("standbys").addAll(standbys.stream().map(Standby::toJson).toList());
    return json;
  }

  private Verdict verdict() {
    return standbys.stream().map(Standby::verdict).max(Comparator.naturalOrder()).orElseThrow();
  }

  private static String count(long number, String noun) {
    return String.format(Locale.ROOT, "%,d %s%s", number, noun, number == 1 ? "" : "s");
  }
}

package dev.mpp.chaos.check;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Transactions that one server has and another lacks. MariaDB: by {@code gtid_binlog_state}, the
 * newest sequence number of each pair of domain and server, {@code 0-1-17,0-2-23} (MariaDB manual,
 * Global Transaction ID). MySQL: by {@code gtid_executed}, {@code uuid:1-5:7,uuid:tag:1} (MySQL
 * manual, GTID Format and Storage).
 */
public final class ErrantGtids {
  private ErrantGtids() {}

  /**
   * Returns the transactions that {@code former} has and {@code current} lacks: one GTID per domain
   * and server for MariaDB, or ranges for MySQL. Read {@code former} before {@code current}.
   *
   * @param baseline the former server's state when both were known to be equal; it is excluded
   *     because a reseeded server has a shorter history
   */
  public static List<String> find(String baseline, String former, String current) {
    Map<String, BitSet> known = parse(baseline + "," + current);
    List<String> errant = new ArrayList<>();
    parse(former)
        .forEach(
            (source, numbers) -> {
              numbers.andNot(known.getOrDefault(source, new BitSet()));
              for (int from = numbers.nextSetBit(0); from >= 0; ) {
                int last = numbers.nextClearBit(from) - 1;
                String range = from == last ? ":" + last : ":" + from + "-" + last;
                errant.add(source + (former.contains(":") ? range : "-" + last));
                from = numbers.nextSetBit(last + 1);
              }
            });
    return errant;
  }

  /**
   * Parses sequence numbers by source. A MySQL source is a UUID with an optional tag (8.3 and
   * later). A MariaDB source is a domain and server ID, whose latest number implies all earlier
   * ones.
   *
   * @param text the server's output, which may contain line breaks
   */
  private static Map<String, BitSet> parse(String text) {
    Map<String, BitSet> numbers = new TreeMap<>();
    for (String element : text.replaceAll("\\s", "").split(",")) {
      String[] parts = element.replaceFirst("^(\\d+-\\d+)-(\\d+)$", "$1:0-$2").split(":");
      String source = parts[0];
      for (int i = 1; i < parts.length; i++) {
        if (Character.isDigit(parts[i].charAt(0))) {
          String[] range = parts[i].split("-");
          numbers
              .computeIfAbsent(source, _ -> new BitSet())
              .set(Integer.parseInt(range[0]), Integer.parseInt(range[range.length - 1]) + 1);
        } else {
          source = parts[0] + ":" + parts[i];
        }
      }
    }
    return numbers;
  }
}

package dev.mpp.chaos.firstday;

import dev.mpp.chaos.firstday.Day.Host;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The commands of a page for people: its blocks of {@code sh} and {@code sql}, in order.
 *
 * @param blocks those that are to be run; the page shows others as {@code text} or {@code yaml}
 */
record Page(List<Block> blocks) {
  private static final Pattern WHERE =
      Pattern.compile("# on (every host|site1|site2|witness)\\b.*");

  /**
   * One block.
   *
   * @param heading it is below
   * @param sql statements for the primary, as root; otherwise commands for a shell
   * @param hosts where it is run, by its first line {@code # on site2 …}; without one at site1
   * @param text the commands, as they stand there
   */
  record Block(String heading, boolean sql, List<Host> hosts, String text) {

    /** Commands, not lines: one that goes on behind a backslash is one. */
    int commands() {
      return (int)
          text.replace("\\\n", " ")
              .lines()
              .filter(line -> !line.isBlank() && !line.startsWith("#") && !line.startsWith("--"))
              .count();
    }
  }

  static Page parse(List<String> lines) {
    List<Block> blocks = new ArrayList<>();
    String heading = "";
    List<String> open = new ArrayList<>();
    String fence = "";
    for (String line : lines) {
      if (line.startsWith("```")) {
        if (fence.equals("```sh") || fence.equals("```sql")) {
          boolean sql = fence.endsWith("sql");
          blocks.add(new Block(heading, sql, hosts(open), String.join("\n", open)));
        }
        fence = fence.isEmpty() ? line.strip() : "";
        open.clear();
      } else if (!fence.isEmpty()) {
        open.add(line);
      } else if (line.startsWith("#")) {
        heading = line.replaceFirst("#+ ", "");
      }
    }
    return new Page(List.copyOf(blocks));
  }

  private static List<Host> hosts(List<String> lines) {
    Matcher where = WHERE.matcher(lines.isEmpty() ? "" : lines.getFirst());
    if (!where.matches()) {
      return List.of(Host.SITE1);
    }
    return where.group(1).equals("every host")
        ? List.of(Host.values())
        : List.of(Host.valueOf(where.group(1).toUpperCase(Locale.ROOT)));
  }

  int commands() {
    return blocks.stream().mapToInt(Block::commands).sum();
  }
}

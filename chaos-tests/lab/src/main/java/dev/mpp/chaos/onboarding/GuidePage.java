package dev.mpp.chaos.onboarding;

import dev.mpp.chaos.onboarding.OnboardingFixture.Host;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The executable {@code sh} code blocks of a documentation page, in order. Blocks marked {@code
 * text} or {@code yaml} are ignored.
 */
record GuidePage(List<Block> blocks) {
  private static final Pattern HOST_COMMENT =
      Pattern.compile("# on (every host|every database host|site1|site2|witness)\\b.*");

  /**
   * One code block.
   *
   * @param heading the section that contains it
   * @param hosts taken from a first line such as {@code # on site2}; site1 by default
   * @param text the verbatim commands
   */
  record Block(String heading, List<Host> hosts, String text) {

    /** Counts commands, joining lines that are continued with a backslash. */
    int commandCount() {
      return (int)
          text.replace("\\\n", " ")
              .lines()
              .filter(line -> !line.isBlank() && !line.startsWith("#"))
              .count();
    }
  }

  /** Extracts the shell and SQL code blocks from Markdown, each with its preceding heading. */
  static GuidePage parse(List<String> lines) {
    List<Block> blocks = new ArrayList<>();
    String heading = "";
    List<String> blockLines = new ArrayList<>();
    String fence = "";
    for (String line : lines) {
      if (line.startsWith("```")) {
        if (fence.equals("```sh")) {

          blocks.add(new Block(heading, parseHosts(blockLines), String.join("\n", blockLines)));
        }
        fence = fence.isEmpty() ? line.strip() : "";
        blockLines.clear();
      } else if (!fence.isEmpty()) {
        blockLines.add(line);
      } else if (line.startsWith("#")) {
        heading = line.replaceFirst("#+ ", "");
      }
    }
    return new GuidePage(List.copyOf(blocks));
  }

  /**
   * Returns the hosts named by the comment on a code block's first line, or SITE1 if there is no
   * such comment.
   */
  private static List<Host> parseHosts(List<String> lines) {
    Matcher matcher = HOST_COMMENT.matcher(lines.isEmpty() ? "" : lines.getFirst());
    if (!matcher.matches()) {
      return List.of(Host.SITE1);
    }
    return switch (matcher.group(1)) {
      case "every host" -> List.of(Host.values());
      case "every database host" -> Host.SITES;
      default -> List.of(Host.valueOf(matcher.group(1).toUpperCase(Locale.ROOT)));
    };
  }

  int commandCount() {
    return blocks.stream().mapToInt(Block::commandCount).sum();
  }
}

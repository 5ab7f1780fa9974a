package dev.mpp.cli.terminal;

import dev.mpp.core.check.Finding;
import dev.mpp.core.check.Severity;
import java.util.ArrayList;
import java.util.List;

/** Formats findings for the commands that run checks themselves. */
public final class FindingText {
  /** The width of the severity column, in characters. */
  public static final int SEVERITY_WIDTH = Severity.NOT_CHECKED.toString().length();

  private FindingText() {}

  /**
   * Returns the severity, identifier and description, followed by the remedy if there is one. The
   * text is sanitized for the terminal.
   */
  public static List<String> toLines(Finding finding) {
    List<String> lines = new ArrayList<>();
    lines.add(
        CliText.padRight(finding.severity().toString(), SEVERITY_WIDTH)
            + "  "
            + finding.check()
            + "  "
            + finding.description());
    if (finding.hasRemedy()) {
      ("-> " + finding.remedy()).indent(SEVERITY_WIDTH + 2).lines().forEach(lines::add);
    }
    return lines.stream().map(CliText::sanitize).toList();
  }
}

package dev.mpp.core.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Words remedies for the place where they are shown, so that each command works as printed. No
 * other class adds a host or a connection option to a recommended command. Immutable.
 *
 * <pre>
 *   Command                          Addition
 *   concerns one node                --at SITE
 *   changes a site or its server     "on the MPP host of SITE:", unless the reader is there
 *   any                              --config FILE, if the host's file is not the default
 * </pre>
 *
 * @param localSite the site of the node that shows the remedy; empty if unknown
 * @param isReaderLocal whether the reader works on that node's host, unlike that of a notification
 * @param configFiles the configuration file of each site that does not use the default file
 */
public record CommandContext(
    String localSite, boolean isReaderLocal, Map<String, String> configFiles) {
  /** The context of a text whose reader is unknown. It names no host and no file. */
  public static final CommandContext NONE = new CommandContext("", true, Map.of());

  private static final Pattern UNQUOTED_WORD = Pattern.compile("[\\w.,:/@%+=\\[\\]-]+");

  /** Returns the context of a reader who may be anywhere. */
  public CommandContext forNotification() {
    return new CommandContext(localSite, false, configFiles);
  }

  /** Returns the steps of a remedy, one per entry. */
  public List<String> render(Remedy remedy) {
    return remedy.steps().stream()
        .map(
            step ->
                step.command()
                    .map(
                        command ->
                            (introduce(step.text(), command) + " " + render(command)).strip())
                    .orElse(step.text()))
        .toList();
  }

  /** Returns the steps of a remedy in one line. */
  public String toLine(Remedy remedy) {
    return String.join("; ", render(remedy));
  }

  private String introduce(String text, MppCommand command) {
    String host = findHost(command);
    if (localSite.isEmpty()
        || (host.equals(localSite) && isReaderLocal)
        || (command.kind() == MppCommand.Kind.ANY_HOST && !configFiles.containsKey(host))) {
      return text;
    }
    return (text.replaceFirst(":$", "") + " on the MPP host of " + host + ":").strip();
  }

  private String findHost(MppCommand command) {
    return command.kind() == MppCommand.Kind.ANY_HOST ? localSite : command.site();
  }

  /** Returns the command line, quoted for a POSIX shell. */
  public String render(MppCommand command) {
    List<String> words = new ArrayList<>(command.words());
    if (!command.findsItsNode()) {
      addOption(words, "--at", command.site());
    }
    addOption(words, "--config", configFiles.getOrDefault(findHost(command), ""));
    return words.stream().map(CommandContext::quote).collect(Collectors.joining(" ", "mpp ", ""));
  }

  private static void addOption(List<String> words, String option, String value) {
    if (!value.isEmpty()) {
      words.addAll(List.of(option, value));
    }
  }

  private static String quote(String word) {
    return UNQUOTED_WORD.matcher(word).matches() ? word : "'" + word.replace("'", "'\\''") + "'";
  }
}

package dev.mpp.cli.config;

import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.terminal.Table;
import dev.mpp.node.config.Schema;
import dev.mpp.node.config.Schema.Key;
import dev.mpp.node.config.yaml.Suggestion;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code mpp config explain}. */
@Command(
    name = "explain",
    description = {
      "Says what a key of mpp.yml means, how it is written, what counts without it, and whether a"
          + " change waits for a restart. Without KEY it lists all of them. It needs no node.",
    },
    footer = {
      "",
      "Examples:",
      "  mpp config explain hold-down",
      "  mpp config explain services[].mysql",
      "",
      "Exit status: 0 printed, 2 there is no such key.",
    })
public final class ConfigExplainCommand extends Subcommand {
  /** More keys than these are a list. */
  private static final int FEW = 6;

  @Parameters(
      arity = "0..1",
      paramLabel = "KEY",
      description = "As reports name it, or the end of it; of a block all its keys.")
  private String key = "";

  @Override
  public Integer call() {
    List<Key> keys = key.isEmpty() ? Schema.all() : Schema.find(key);
    if (keys.isEmpty()) {
      List<String> names = Schema.all().stream().map(Key::name).distinct().toList();
      String near = Suggestion.among(key.substring(key.lastIndexOf('.') + 1), names, "");
      throw CliFailure.usage(
          "mpp.yml has no key \"%s\": %s"
              .formatted(key, near.startsWith("did") ? near : "mpp config explain lists all"));
    }
    if (keys.size() > FEW) {
      Table table = new Table("KEY", "DEFAULT", "MEANING");
      keys.forEach(k -> table.row(List.of(k.written(), k.standard(), k.meaning())));
      terminal().print(table.render());
      return 0;
    }
    for (Key k : keys) {
      terminal()
          .print(
              """
              %s
                %s
                values   %s
                default  %s
                change   %s
              """
                  .formatted(
                      k.written(),
                      k.meaning(),
                      k.form(),
                      k.standard(),
                      switch (k.restart()) {
                        case NO -> "takes effect with mpp reload";
                        case PAIR -> "takes effect with mpp reload; in pair mode with a restart";
                        case YES -> "takes effect with a restart of MPP";
                      }));
    }
    return 0;
  }
}
